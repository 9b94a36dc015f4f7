//! Monitoring: the `status` table, problems, events and Prometheus metrics.

pub(crate) mod advice;
pub mod health_details;
pub mod listener_health;
pub(crate) mod metrics;
pub mod problem;
pub mod stats;
pub mod status;
pub(crate) mod table;
