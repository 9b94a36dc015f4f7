//! The version string that identifies a build.

/// This build's version. In an optimised build from a git checkout, the commit follows after a `+`.
pub(crate) const VERSION: &str = env!("BUILD_VERSION");

/// A version without its commit.
pub(crate) fn release_of(version: &str) -> &str {
    version
        .split_once('+')
        .map_or(version, |(release, _)| release)
}
