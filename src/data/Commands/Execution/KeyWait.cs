// How a command waits for a key (BLPOP, BZPOPMIN, XREAD BLOCK, …).
//
// A blocking command is written as if it did not block. If it finds an element, it pops it, replies, and reports what it changed. If not,
// it ends with:
//
//   if (!call.TryTimeoutSeconds(call.Count - 1, out long timeoutMs)) return;     // always before anything else
//   …
//   call.Block(ObjectType.List, firstKey: 1, keyCount: call.Count - 2, timeoutMs);
//
// The engine then keeps the arguments of the call. Every write reports the keys that it changed (call.Wrote, call.Changed), and that
// alone makes a key ready: there is nothing else to signal. After the running command or its whole transaction, the ready keys are
// processed in order. If a key holds a value of the right type, the calls that are blocked on it run again from the start, the oldest one
// first, with all checks of a new call. A call that still finds nothing blocks again, with its old deadline. So a command has only one
// path that serves a client, and one place that decides what to propagate (BLPOP is propagated as LPOP).
//
// A call may also ask to run again after some time even if no key changes (XREADGROUP CLAIM: when an entry has been pending for long
// enough). It may give another time whenever it blocks.
//
// Within a transaction or a script, Block replies with a null array at once. Commands with another reply in that case (BLMOVE,
// BRPOPLPUSH) check call.MayBlock first.
using System;
using Hexad.Structures;
using Hexad.Wire.Resp;

namespace Hexad.Commands;

/// <summary>What a blocked call waits for.</summary>
/// <param name="Type">A key serves when it holds a value of this type.</param>
/// <param name="FirstKey">The index of the first key among the arguments of the call.</param>
/// <param name="KeyCount">The number of keys, which are consecutive arguments.</param>
/// <param name="TimeoutMs">The timeout; 0 blocks indefinitely.</param>
/// <param name="AlsoWithoutKey">Whether the call also runs again when a key is deleted or gets another type.</param>
/// <param name="AgainInMs">The time after which the call runs again, whatever happened; <see cref="long.MaxValue"/> for never.</param>
/// <param name="AtTimeout">Writes the reply after the timeout, if that is not a null array. It must change nothing.</param>
public readonly record struct KeyWait(
    ObjectType Type, int FirstKey, int KeyCount, long TimeoutMs, bool AlsoWithoutKey, long AgainInMs,
    Action<ReplyWriter>? AtTimeout = null);
