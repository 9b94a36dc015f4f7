//! The server and the sink that one of ALSA's PulseAudio devices stands for.

#![expect(unsafe_code, reason = "the alsa crate cannot look up a definition")]

use std::ffi::{CStr, CString};
use std::ptr;

use alsa_sys::{
    snd_config_delete, snd_config_get_string, snd_config_search, snd_config_search_definition,
    snd_config_t, snd_config_unref, snd_config_update_ref,
};

/// The most definitions that are followed, since they may form a circle.
const MAX_DEPTH: u32 = 8;

/// Where a stream plays. `None` stands for the default.
#[derive(Debug)]
pub(super) struct Target {
    pub(super) server: Option<CString>,
    pub(super) sink: Option<CString>,
}

impl Target {
    /// The target of `device`; `None` unless that is the PulseAudio plugin, or a plain way to it.
    pub(super) fn of(device: &CStr) -> Option<Target> {
        let mut top = ptr::null_mut();
        // SAFETY: the configuration stays valid until its reference is returned.
        unsafe {
            if snd_config_update_ref(&raw mut top) < 0 {
                return None;
            }
            let target = named(top, device, MAX_DEPTH);
            snd_config_unref(top);
            target
        }
    }
}

/// The target of the device called `name`. `top` must be a valid configuration.
unsafe fn named(top: *mut snd_config_t, name: &CStr, depth: u32) -> Option<Target> {
    let mut definition = ptr::null_mut();
    // SAFETY: the search makes a copy, with its arguments filled in, which is used only until it is deleted.
    unsafe {
        if snd_config_search_definition(top, c"pcm".as_ptr(), name.as_ptr(), &raw mut definition)
            < 0
        {
            return None;
        }
        let target = defined(top, definition, depth);
        snd_config_delete(definition);
        target
    }
}

/// The target of a definition. Both pointers must be valid.
unsafe fn defined(
    top: *mut snd_config_t,
    definition: *mut snd_config_t,
    depth: u32,
) -> Option<Target> {
    let depth = depth.checked_sub(1)?;
    // SAFETY: a field lives as long as its definition, and its text is copied.
    unsafe {
        let field = |key: &CStr| {
            let mut found = ptr::null_mut();
            (snd_config_search(definition, key.as_ptr(), &raw mut found) == 0).then_some(found)
        };
        let text = |node: *mut snd_config_t| {
            let mut text = ptr::null();
            let is_text = snd_config_get_string(node, &raw mut text) == 0 && !text.is_null();
            let text = is_text.then(|| CStr::from_ptr(text).to_owned());
            text.filter(|text| !text.is_empty())
        };
        if let Some(alias) = text(definition) {
            return named(top, &alias, depth);
        }
        // Any other plugin changes the sound, and so must not be bypassed.
        match field(c"type").and_then(text)?.to_bytes() {
            b"pulse" => Some(Target {
                server: field(c"server").and_then(text),
                sink: field(c"device").and_then(text),
            }),
            b"asym" => defined(top, field(c"playback.pcm")?, depth),
            b"plug" if field(c"ttable").or(field(c"slave.channels")).is_none() => {
                defined(top, field(c"slave.pcm")?, depth)
            }
            _ => None,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const CONFIG: &CStr = c"
        pcm.pulse { @args [ DEVICE ] @args.DEVICE { type string default \"\" } type pulse device $DEVICE }
        pcm.default pulse
        pcm.patio { type pulse server attic device patio }
        pcm.plugged { type plug slave.pcm patio }
        pcm.split { type asym playback.pcm { type pulse device bar } capture.pcm patio }
        pcm.swapped { type plug slave.pcm patio ttable.0.1 1 ttable.1.0 1 }
        pcm.quiet { type softvol slave.pcm patio }
        pcm.circle { type plug slave.pcm circle }";

    #[test]
    fn only_a_device_that_passes_the_sound_unchanged_has_a_target() {
        let mut top = ptr::null_mut();
        let mut input = ptr::null_mut();
        // SAFETY: each call has the results of those before it, which are checked.
        unsafe {
            assert_eq!(alsa_sys::snd_config_top(&raw mut top), 0);
            assert_eq!(
                alsa_sys::snd_input_buffer_open(&raw mut input, CONFIG.as_ptr(), -1),
                0
            );
            assert_eq!(alsa_sys::snd_config_load(top, input), 0);
        }
        for (device, expected) in [
            (c"default", Some((None, None))),
            (c"pulse:DEVICE=hall", Some((None, Some(c"hall")))),
            (c"patio", Some((Some(c"attic"), Some(c"patio")))),
            (c"plugged", Some((Some(c"attic"), Some(c"patio")))),
            (c"split", Some((None, Some(c"bar")))),
            (c"swapped", None),
            (c"quiet", None),
            (c"circle", None),
            (c"unknown", None),
        ] {
            // SAFETY: `top` is never freed.
            let target = unsafe { named(top, device, MAX_DEPTH) };
            let found = target
                .as_ref()
                .map(|target| (target.server.as_deref(), target.sink.as_deref()));
            assert_eq!(found, expected, "{device:?}");
        }
    }
}
