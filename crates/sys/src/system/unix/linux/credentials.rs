//! A temporary change from root's privileges to those of another user.

use std::ffi::CString;
use std::io;

use nix::unistd::{User, getegid, geteuid, getgroups, initgroups, setegid, seteuid, setgroups};

/// Runs `work` while the whole process has the effective ids and the groups of `user`.
pub(crate) fn as_user<T>(user: &User, work: impl FnOnce() -> io::Result<T>) -> io::Result<T> {
    let uid = geteuid();
    let gid = getegid();
    let groups = getgroups()?;
    initgroups(&CString::new(user.name.as_str())?, user.gid)?;
    let changed = setegid(user.gid).and_then(|()| seteuid(user.uid));
    let result = changed.map_err(io::Error::from).and_then(|()| work());
    seteuid(uid)?;
    setegid(gid)?;
    setgroups(&groups)?;
    result
}
