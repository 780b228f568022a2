//! Implements the system calls that read and change a thread's capabilities: `capget`, `capset` and parts of `prctl`.

use super::capability::SETPCAP;
use super::{Credentials, KEEP_CAPABILITIES, NO_AMBIENT_RAISE, permit};
use crate::kernel::Kernel;
use crate::memory::Address;
use crate::outcome::{Errno, Outcome, Result};
use crate::process::Pid;

/// The highest capability number.
const LAST: u64 = 40;

/// The size of one 32-bit half of all three sets. The lower half comes first.
const HALF_SIZE: u64 = 12;

pub(crate) fn capget(kernel: &mut Kernel, header: Address, sets: Address) -> Outcome {
    let halves = halves(kernel, header)?;
    if sets == 0 {
        return Ok(0);
    }
    let halves = halves.ok_or(Errno::INVAL)?;
    let id = kernel.memory.read::<Pid>(header + 4)?;
    let thread = kernel.threads.get(&if id == 0 { kernel.tid() } else { id }).ok_or(Errno::SRCH)?;
    let Credentials { effective, permitted, inheritable, .. } = *thread.credentials;
    for half in 0..halves {
        let words = [effective, permitted, inheritable].map(|set| (set >> (32 * half)) as u32);
        kernel.memory.write(sets + HALF_SIZE * half, &words)?;
    }
    Ok(0)
}

pub(crate) fn capset(kernel: &mut Kernel, header: Address, sets: Address) -> Outcome {
    let halves = halves(kernel, header)?.ok_or(Errno::INVAL)?;
    permit([0, kernel.tid()].contains(&kernel.memory.read::<Pid>(header + 4)?))?;
    let mut new = [0_u64; 3];
    for half in 0..halves {
        for (set, word) in new.iter_mut().zip(kernel.memory.read::<[u32; 3]>(sets + HALF_SIZE * half)?) {
            *set |= u64::from(word) << (32 * half) & u64::MAX >> (63 - LAST);
        }
    }
    let [effective, permitted, inheritable] = new;
    kernel.change_credentials(|own| {
        let addable = if own.may(SETPCAP) { own.bounding } else { own.bounding & own.permitted };
        permit(inheritable & !(own.inheritable | addable) == 0)?;
        permit(permitted & !own.permitted == 0 && effective & !permitted == 0)?;
        own.effective = effective;
        own.permitted = permitted;
        own.inheritable = inheritable;
        own.ambient &= permitted & inheritable;
        Ok(0)
    })
}

/// How many 32-bit words a set has in the header's version. For an unknown version, it writes the latest one to the
/// header and returns `None`.
fn halves(kernel: &mut Kernel, header: Address) -> Result<Option<u64>> {
    const LATEST: u32 = 0x2008_0522;
    match kernel.memory.read::<u32>(header)? {
        0x1998_0330 => Ok(Some(1)),
        0x2007_1026 | LATEST => Ok(Some(2)),
        _ => kernel.memory.write(header, &LATEST).map(|()| None),
    }
}

/// The operations of `prctl` that [`control`] performs.
pub(crate) const OPERATIONS: [i32; 9] = [
    libc::PR_GET_KEEPCAPS,
    libc::PR_SET_KEEPCAPS,
    libc::PR_GET_NO_NEW_PRIVS,
    libc::PR_SET_NO_NEW_PRIVS,
    libc::PR_GET_SECUREBITS,
    libc::PR_SET_SECUREBITS,
    libc::PR_CAPBSET_READ,
    libc::PR_CAPBSET_DROP,
    libc::PR_CAP_AMBIENT,
];

pub(crate) fn control(kernel: &mut Kernel, operation: i32, value: u64) -> Outcome {
    // Most operations leave an arbitrary value in this register, so it isn't part of the fingerprint.
    let third_argument = kernel.thread().context.registers.rdx;
    kernel.change_credentials(|own| {
        // Each odd bit locks the bit below it.
        let locks = own.secure_bits & 0xaa;
        let locked = locks | locks >> 1;
        match (operation, value) {
            (libc::PR_GET_KEEPCAPS, _) => return Ok((own.secure_bits & KEEP_CAPABILITIES != 0).into()),
            (libc::PR_SET_KEEPCAPS, 0 | 1) => {
                permit(locked & KEEP_CAPABILITIES == 0)?;
                own.secure_bits = own.secure_bits & !KEEP_CAPABILITIES | (value * KEEP_CAPABILITIES);
            }
            (libc::PR_GET_NO_NEW_PRIVS, _) => return Ok(own.gains_no_privileges.into()),
            (libc::PR_SET_NO_NEW_PRIVS, 1) => own.gains_no_privileges = true,
            (libc::PR_GET_SECUREBITS, _) => return Ok(own.secure_bits),
            (libc::PR_SET_SECUREBITS, _) => {
                permit(own.may(SETPCAP) && value <= 0xff && (value ^ own.secure_bits) & locked == 0)?;
                own.secure_bits = value;
            }
            (libc::PR_CAPBSET_READ, _) => return Ok((own.bounding & bit_of(value)? != 0).into()),
            (libc::PR_CAPBSET_DROP, _) => {
                permit(own.may(SETPCAP))?;
                own.bounding &= !bit_of(value)?;
            }
            (libc::PR_CAP_AMBIENT, _) => return control_ambient(own, value as i32, bit_of(third_argument)?),
            _ => return Err(Errno::INVAL.into()),
        }
        Ok(0)
    })
}

fn control_ambient(own: &mut Credentials, operation: i32, bit: u64) -> Outcome {
    match operation {
        libc::PR_CAP_AMBIENT_IS_SET => return Ok((own.ambient & bit != 0).into()),
        libc::PR_CAP_AMBIENT_RAISE => {
            permit(own.permitted & own.inheritable & bit != 0 && own.secure_bits & NO_AMBIENT_RAISE == 0)?;
            own.ambient |= bit;
        }
        libc::PR_CAP_AMBIENT_LOWER => own.ambient &= !bit,
        libc::PR_CAP_AMBIENT_CLEAR_ALL => own.ambient = 0,
        _ => return Err(Errno::INVAL.into()),
    }
    Ok(0)
}

fn bit_of(number: u64) -> Result<u64> {
    if number <= LAST { Ok(1 << number) } else { Err(Errno::INVAL.into()) }
}
