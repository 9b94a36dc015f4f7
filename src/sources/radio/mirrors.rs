//! A staggered race between the mirrors of a stream, like Happy Eyeballs (RFC 8305).
//!
//! A dead server may take ten seconds to fail, which is longer than the buffered audio lasts. So each address gets only a head start before
//! the next one is tried as well.

use std::io;
use std::time::Duration;

use crossbeam_channel::bounded;

use super::error::RadioError;
use lanradio_sys::thread;

/// Runs `attempt` for each candidate in order, and returns the first success with its index.
///
/// An attempt starts when the one before it has had its `head_start`, or as soon as any has failed. The losers finish in the background,
/// and their results are dropped.
///
/// # Errors
/// If all attempts fail, the error of the earliest candidate.
pub(super) fn race<C, T>(
    candidates: &[C],
    head_start: Duration,
    attempt: impl FnOnce(C) -> Result<T, RadioError> + Clone + Send + 'static,
) -> Result<(usize, T), RadioError>
where
    C: Clone + Send + 'static,
    T: Send + 'static,
{
    let (to, results) = bounded(candidates.len());
    let mut errors = Vec::new();
    let mut settle = |(index, result): (usize, Result<T, RadioError>)| match result {
        Ok(won) => Some((index, won)),
        Err(error) => {
            errors.push((index, error));
            None
        }
    };
    for (index, candidate) in candidates.iter().cloned().enumerate() {
        let to = to.clone();
        let attempt = attempt.clone();
        thread::spawn("connect", move || {
            drop(to.send((index, attempt(candidate))))
        })
        .map_err(io::Error::other)?;
        if let Some(winner) = results.recv_timeout(head_start).ok().and_then(&mut settle) {
            return Ok(winner);
        }
    }
    drop(to);
    let winner = results.iter().find_map(settle);
    let earliest = errors.into_iter().min_by_key(|(index, _)| *index);
    winner.ok_or_else(|| earliest.map_or(RadioError::EmptyPlaylist, |(_, error)| error))
}

#[cfg(test)]
mod tests {
    use super::*;

    const NEVER: Duration = Duration::from_secs(3_600);

    #[test]
    fn hanging_candidate_is_overtaken() {
        let (_release, released) = bounded::<()>(0);
        let won = race(&[true, false], Duration::from_millis(1), move |hangs| {
            if hangs {
                released.recv().map_err(|_| RadioError::Closed)
            } else {
                Ok(())
            }
        });
        assert_eq!(won.unwrap().0, 1);
    }

    #[test]
    fn failure_starts_the_next_candidate_at_once_and_success_starts_none() {
        let (to, started) = bounded(3);
        let won = race(&[None, Some('a'), Some('b')], NEVER, move |result| {
            to.send(result).unwrap();
            result.ok_or(RadioError::Closed)
        });
        assert_eq!(won.unwrap(), (1, 'a'));
        assert_eq!(started.iter().collect::<Vec<_>>(), [None, Some('a')]);
    }

    #[test]
    fn error_is_that_of_the_first_candidate() {
        let lost = race(&["first", "second"], NEVER, |name| {
            Err::<(), _>(RadioError::BadProxy(name))
        });
        assert!(matches!(lost, Err(RadioError::BadProxy("first"))));
    }
}
