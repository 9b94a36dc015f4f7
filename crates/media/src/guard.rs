//! Containment of decoder panics, so that a damaged file does not stop the station.
//!
//! symphonia is careful but large, and its input is untrusted. A panic inside a guarded call becomes an error and is not printed, because
//! its text would add nothing to the warning about the file. Memory stays sound, as symphonia has almost no unsafe code, but the value that
//! was being worked on may be unusable afterwards.
use std::cell::Cell;
use std::panic::{AssertUnwindSafe, catch_unwind, set_hook, take_hook};
use std::sync::Once;

thread_local! {
    static GUARDED: Cell<bool> = const { Cell::new(false) };
}

/// Runs `work`, and returns `Err` if it panics.
pub(super) fn guarded<T>(work: impl FnOnce() -> T) -> Result<T, String> {
    static INSTALL_HOOK: Once = Once::new();
    INSTALL_HOOK.call_once(|| {
        let previous_hook = take_hook();
        set_hook(Box::new(move |panic| {
            if !GUARDED.get() {
                previous_hook(panic);
            }
        }));
    });
    let outer = GUARDED.replace(true);
    let result = catch_unwind(AssertUnwindSafe(work));
    GUARDED.set(outer);
    result.map_err(|_| "the decoder crashed".to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn panic_is_an_error_and_the_next_call_works() {
        assert_eq!(guarded(|| 7), Ok(7));
        let nothing: Vec<u32> = Vec::new();
        let index = nothing.len();
        assert!(guarded(|| nothing[index]).is_err());
        assert!(!GUARDED.get());
        assert_eq!(guarded(|| guarded(|| 7)), Ok(Ok(7)));
    }
}
