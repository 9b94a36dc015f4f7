//! The fields of a volume command, which stations and the site both accept.

use lanradio_wire::room::{MAX_VOLUME, VolumeChange};

/// The fields that describe a change of volume.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct VolumeFields {
    pub(crate) percent: Option<u16>,
    pub(crate) by: Option<i16>,
    pub(crate) muted: Option<bool>,
}

impl VolumeFields {
    /// The change that the fields ask for.
    ///
    /// # Errors
    /// If they contradict each other, or are out of range.
    pub(crate) fn change(self) -> Result<VolumeChange, String> {
        let most = MAX_VOLUME;
        match (self.percent, self.by, self.muted) {
            (Some(percent), None, Some(true)) if percent <= most => {
                Ok(VolumeChange::MutedAt(percent))
            }
            (Some(percent), None, _) if percent <= most => Ok(VolumeChange::To(percent)),
            (None, Some(by), None) if by.unsigned_abs() <= most => Ok(VolumeChange::By(by)),
            (None, None, Some(is_muted)) => Ok(VolumeChange::Mute(is_muted)),
            _ => Err(format!(
                "volume needs one of these: percent (0 to {most}), by (a positive or negative step), or muted (true or false)"
            )),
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
