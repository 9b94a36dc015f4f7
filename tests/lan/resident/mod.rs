//! Resident nodes: power cuts, reboots, songs on disk, and disks that fail.
//!
//! `kill -9` stands in for a power cut. Torn writes, and cuts at instants that real time cannot hit, are tested in `src/runtime/tests`.

mod building;
pub(crate) mod disks;
mod figures;
mod power_cuts;
mod songs;

mod soak {
    #[test]
    #[ignore = "takes two minutes; run by make soak"]
    fn twenty_power_cuts_at_random_moments() {
        super::power_cuts::cut_power_repeatedly(20, 4.0);
    }

    #[test]
    #[ignore = "takes a quarter of an hour; run by make soak"]
    fn twenty_power_cuts_up_to_75_seconds_apart() {
        super::power_cuts::cut_power_repeatedly(20, 75.0);
    }

    #[test]
    #[ignore = "takes over a minute; run by make soak"]
    fn all_of_a_60_song_loop_plays_without_its_sender() {
        super::songs::play_loop_without_its_sender(60, "256");
    }
}
