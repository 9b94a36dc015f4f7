//! Measurements of repair and of the time to sound, at the default buffer.

mod crowd;
mod loss;
mod time_to_sound;
