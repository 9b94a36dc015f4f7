//! The fields of a volume command, which stations and the site both accept.

use serde::{Deserialize, Serialize};

use super::error::RequestError;
use lanradio_wire::room::{MAX_VOLUME, VolumeChange};

/// The fields that describe a change of volume.
#[derive(Debug, Default, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct VolumeFields {
    /// The volume, from 0 to 200. For one room, it also unmutes, unless `muted` is true.
    #[cfg_attr(test, schemars(range(max = MAX_VOLUME)))]
    percent: Option<u16>,
    /// A positive or negative step of the volume.
    by: Option<i16>,
    /// Whether to mute or to unmute.
    muted: Option<bool>,
}

impl VolumeFields {
    /// The change that the fields ask for.
    ///
    /// # Errors
    /// If they contradict each other, or are out of range.
    pub(crate) fn change(self) -> Result<VolumeChange, RequestError> {
        let most = MAX_VOLUME;
        match (self.percent, self.by, self.muted) {
            (Some(percent), None, Some(true)) if percent <= most => {
                Ok(VolumeChange::MutedAt(percent))
            }
            (Some(percent), None, _) if percent <= most => Ok(VolumeChange::To(percent)),
            (None, Some(by), None) if by.unsigned_abs() <= most => Ok(VolumeChange::By(by)),
            (None, None, Some(is_muted)) => Ok(VolumeChange::Mute(is_muted)),
            _ => Err(RequestError::Invalid(format!(
                "volume needs one of these: percent (0 to {most}), by (a positive or negative step), or muted (true or false)"
            ))),
        }
    }
}

impl From<VolumeChange> for VolumeFields {
    fn from(change: VolumeChange) -> VolumeFields {
        let mut fields = VolumeFields::default();
        match change {
            VolumeChange::To(percent) => fields.percent = Some(percent),
            VolumeChange::MutedAt(percent) => {
                fields.percent = Some(percent);
                fields.muted = Some(true);
            }
            VolumeChange::By(by) => fields.by = Some(by),
            VolumeChange::Mute(is_muted) => fields.muted = Some(is_muted),
        }
        fields
    }
}
