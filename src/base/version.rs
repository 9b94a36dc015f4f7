//! The version string that identifies a build.

/// This build's version. In an optimised build from a git checkout, the commit follows after a `+`.
pub(crate) const VERSION: &str = env!("BUILD_VERSION");
/// The version that releases 0.1.0, 0.1.1 and 0.1.2 all report. Their beacons have no version field.
pub(crate) const EARLY_RELEASES: &str = "0.1.0";

/// A version without its commit.
pub(crate) fn release_of(version: &str) -> &str {
    version
        .split_once('+')
        .map_or(version, |(release, _)| release)
}
