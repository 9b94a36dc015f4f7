//! The fields of a volume command, which stations and the site both accept.

use lanradio_wire::room::{MAX_VOLUME, VolumeChange};

/// The change that a volume command's arguments ask for.
pub(crate) fn change(
    percent: Option<u16>,
    by: Option<i16>,
    muted: Option<bool>,
) -> Result<VolumeChange, String> {
    let most = MAX_VOLUME;
    match (percent, by, muted) {
        (Some(percent), None, Some(true)) if percent <= most => Ok(VolumeChange::MutedAt(percent)),
        (Some(percent), None, _) if percent <= most => Ok(VolumeChange::To(percent)),
        (None, Some(by), None) if by.unsigned_abs() <= most => Ok(VolumeChange::By(by)),
        (None, None, Some(is_muted)) => Ok(VolumeChange::Mute(is_muted)),
        _ => Err(format!(
            "volume needs one of these: percent (0 to {most}), by (a positive or negative step), or muted (true or false)"
        )),
    }
}
