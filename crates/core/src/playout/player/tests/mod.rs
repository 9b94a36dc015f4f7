//! Tests of the player in virtual time.

mod adapting;
mod advising;
mod counting;
mod cuts;
mod endings;
mod forged;
mod harness;
mod joining;
mod leaders;
mod leading;
mod repairs;
mod windows;
