//! A resident's disk. It runs one job at a time, and a power cut tears the running one.

use lanradio_core::site::{Contents, Document, Write};
use lanradio_core::station::random::Random;
use lanradio_wire::site::SpeakerId;

const BLOCK_BYTES: usize = 4_096;

/// How a disk behaves.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum Health {
    #[default]
    Good,
    /// Each job takes seconds, and succeeds.
    Slow,
    /// Writes fail, possibly halfway.
    Failing,
    /// Jobs do not end.
    Hanging,
    /// A planted flaw: appends are reported as done, and are not written.
    Lying,
}

/// What a disk is asked to do.
#[derive(Clone, Debug)]
pub(super) enum Job {
    Read,
    Write(Write),
}

/// How a job has ended.
pub(super) enum Outcome {
    Read(Box<Contents>),
    Written(bool),
}

#[derive(Clone, Debug, Default)]
pub(super) struct Disk {
    pub(super) health: Health,
    pub(super) file: Vec<u8>,
    /// The speaker's stored id.
    pub(super) id: Option<SpeakerId>,
    /// The running job, and when it began.
    pub(super) job: Option<(Job, u64)>,
    /// Every write is rounded up to whole blocks.
    pub(super) written_bytes: usize,
}

impl Disk {
    /// Ends the running job, unless the disk hangs.
    pub(super) fn finish(&mut self, random: &mut Random) -> Option<Outcome> {
        let (job, _) = self.job.take_if(|_| self.health != Health::Hanging)?;
        let Job::Write(write) = job else {
            return Some(Outcome::Read(Box::new(Contents::parse(&self.file))));
        };
        if let Write::Append(bytes) | Write::Replace(bytes) = &write {
            self.written_bytes += bytes.len().next_multiple_of(BLOCK_BYTES);
        }
        match (self.health, write) {
            (Health::Failing, write) => self.tear(write, random),
            (Health::Lying, Write::Append(_)) => {}
            (_, Write::Append(bytes)) => self.file.extend(bytes),
            (_, Write::Replace(bytes)) => self.file = bytes,
            (_, Write::Remove) => self.file.clear(),
        }
        Some(Outcome::Written(self.health != Health::Failing))
    }

    /// Returns whether a write was torn.
    pub(super) fn cut_power(&mut self, random: &mut Random) -> bool {
        let Some((Job::Write(write), _)) = self.job.take() else {
            return false;
        };
        self.tear(write, random);
        true
    }

    /// The document that a node would read from the disk now.
    pub(super) fn document(&self) -> Document {
        Contents::parse(&self.file).document
    }

    /// A replacement is atomic. An append may end anywhere, and have a stretch of zeros or of garbage.
    fn tear(&mut self, write: Write, random: &mut Random) {
        match write {
            Write::Replace(bytes) if random.within(0..=1) == 0 => self.file = bytes,
            Write::Replace(_) | Write::Remove => {}
            Write::Append(mut bytes) => {
                bytes.truncate(random.within(0..=bytes.len() as u64) as usize);
                let from = random.within(0..=bytes.len() as u64) as usize;
                let (length, kind) = (random.within(1..=64) as usize, random.within(0..=2));
                for byte in bytes[from..].iter_mut().take(length) {
                    *byte = [*byte, 0, random.bits() as u8][kind as usize];
                }
                self.file.extend(bytes);
            }
        }
    }
}
