// One call of a command: everything that the code of a command works with.
//
// A command reads its arguments, works on the database, writes one reply, and reports what it changed:
//
//   call.Wrote(key, class, event)    counts a change, informs watchers and caches, and publishes a keyspace notification
//   call.Changed(key)                the same without a notification
//   call.Block(type, keys, timeout)  there is nothing to return yet: the client waits (KeyWait.cs)
//   call.Yield(progress)             this is taking long: other clients are served, and then the call runs again
//   call.Propagation.Instead(…)      propagates another command than the call itself (Propagation.cs)
//
// By default, a write command that changed something is propagated as it was called.
using System;
using System.Runtime.CompilerServices;
using System.Text;
using Hexad.Core;
using Hexad.Keyspace;
using Hexad.Options;
using Hexad.Structures;
using Hexad.Wire.Resp;

namespace Hexad.Commands;

/// <summary>One call of one command.</summary>
public ref struct CommandContext
{
    /// <summary>The arguments of the call; argument 0 is the command's name.</summary>
    public readonly Arguments Arguments;

    /// <summary>Writes the reply.</summary>
    public readonly ReplyWriter Reply;

    /// <summary>What commands share: databases, options, random numbers, notifications.</summary>
    public readonly CommandServices Services;

    /// <summary>The database that the caller has selected, as this call sees it: see <see cref="Database.With"/>.</summary>
    public readonly Database Db;

    /// <summary>The command's row in the command table.</summary>
    public readonly CommandRow Row;

    /// <summary>
    /// Whether the client can block. In a transaction, a script or the replication stream it cannot: <see cref="Block"/> replies at once.
    /// </summary>
    public readonly bool MayBlock;

    private readonly KeyHash _firstKey;

    /// <summary>A call of this command. <paramref name="firstKey"/> is the hash of its first key, where it has been computed.</summary>
    public CommandContext(
        CommandServices services, CommandRow row, in Arguments arguments, ReplyWriter reply, Database db, bool mayBlock,
        KeyHash firstKey = default)
    {
        Services = services;
        Row = row;
        Arguments = arguments.Copy();
        Reply = reply;
        Db = db;
        MayBlock = mayBlock;
        _firstKey = firstKey;
    }

    /// <summary>The number of arguments, including the command's name.</summary>
    public readonly int Count => Arguments.Count;

    /// <summary>The argument at <paramref name="index"/>.</summary>
    public readonly ReadOnlySpan<byte> this[int index]
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        get => Arguments[index];
    }

    /// <summary>The wall-clock time of the call.</summary>
    public readonly UnixMs Now => Services.Databases.Now;

    /// <summary>Finds a key to read. Counts a hit or a miss, and notifies a miss.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public readonly EntryRef Find(ReadOnlySpan<byte> key) => Find(key, HashOf(key));

    /// <summary>The same, with the hash of the key from <see cref="KeysAhead"/>.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public readonly EntryRef Find(ReadOnlySpan<byte> key, KeyHash hash)
    {
        EntryRef entry = Db.Find(key, hash);
        if (entry.Found) Services.KeyspaceHits++;
        else Missed(key);
        return entry;
    }

    /// <summary>As <see cref="Find(ReadOnlySpan{byte})"/>, without updating the key's access time.</summary>
    public readonly EntryRef Peek(ReadOnlySpan<byte> key) => Peek(key, HashOf(key));

    /// <summary>The same, with the hash of the key from <see cref="KeysAhead"/>.</summary>
    public readonly EntryRef Peek(ReadOnlySpan<byte> key, KeyHash hash)
    {
        EntryRef entry = Db.Peek(key, hash);
        if (entry.Found) Services.KeyspaceHits++;
        else Missed(key);
        return entry;
    }

    /// <summary>Finds a key to change. Does not count hits and misses.</summary>
    public readonly EntryRef FindForWrite(ReadOnlySpan<byte> key) => Db.Find(key, HashOf(key));

    /// <summary>The hash of a key if it was computed ahead, which it is only for the first key of a call; otherwise none.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public readonly KeyHash HashOf(ReadOnlySpan<byte> key) => _firstKey.IsNone || key != Arguments[Row.FirstKey] ? default : _firstKey;

    /// <summary>Writes a bulk string that is the whole reply. A long one may be sent from where it is.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public readonly void ReplyWhole(scoped ReadOnlySpan<byte> value)
    {
        // From this length on, copying a value costs more than a system call.
        const int InPlaceBytes = 48 * 1024;
        if (value.Length < InPlaceBytes || !Services.TryReplyInPlace(this, value)) Reply.Bulk(value);
    }

    /// <summary>Checks that an entry, if found, has this type. Replies WRONGTYPE and returns false if not.</summary>
    public readonly bool Holds(EntryRef entry, ObjectType type)
    {
        if (!entry.Found || entry.Type == type) return true;
        Reply.Error(ErrorReplies.WrongType);
        return false;
    }

    /// <summary>Counts a change to the value or expiration time of <paramref name="key"/>, and informs watchers and caches.</summary>
    public readonly void Changed(ReadOnlySpan<byte> key) => Changed(Db, key);

    /// <summary>As <see cref="Changed(ReadOnlySpan{byte})"/>, for a key of <paramref name="db"/>.</summary>
    public readonly void Changed(Database db, ReadOnlySpan<byte> key)
    {
        Services.Changes++;
        Services.KeyChanged(db, key);
    }

    /// <summary>
    /// The usual end of a write: counts the changes to the value of <paramref name="key"/> and publishes an event (lower case).
    /// </summary>
    public readonly void Wrote(ReadOnlySpan<byte> key, EventClass eventClass, string eventName, long changes = 1)
    {
        Services.Changes += changes;
        Services.KeyChanged(Db, key);
        Notify(eventClass, eventName, key, Db);
    }

    /// <summary>The end of a write that deleted <paramref name="key"/>.</summary>
    public readonly void Deleted(ReadOnlySpan<byte> key) => Wrote(key, EventClass.Generic, "del");

    /// <summary>Publishes a keyspace notification (lower case) about a key of the caller's database.</summary>
    public readonly void Notify(EventClass eventClass, string eventName, ReadOnlySpan<byte> key) => Notify(eventClass, eventName, key, Db);

    /// <summary>Publishes a keyspace notification about a key of <paramref name="db"/>.</summary>
    public readonly void Notify(EventClass eventClass, string eventName, ReadOnlySpan<byte> key, Database db)
    {
        if ((Services.NotifiedClasses & eventClass) != 0) Services.Notify(eventClass, eventName, key, db);
    }

    /// <summary>Publishes that a key did not exist before (class n).</summary>
    public readonly void Created(ReadOnlySpan<byte> key, Database db) => Notify(EventClass.New, "new", key, db);

    /// <summary>Whether the argument at <paramref name="index"/> is <paramref name="keyword"/> (ASCII), ignoring case.</summary>
    public readonly bool IsKeyword(int index, ReadOnlySpan<byte> keyword) => Ascii.EqualsIgnoreCase(Arguments[index], keyword);

    /// <summary>
    /// Reads the argument at <paramref name="index"/> as an integer. Replies with an error and returns false if it is none.
    /// </summary>
    public readonly bool TryLong(int index, out long value)
    {
        if (NumberText.TryInt64(Arguments[index], out value)) return true;
        Reply.Error(ErrorReplies.NotAnInteger);
        return false;
    }

    /// <summary>As <see cref="TryLong(int, out long)"/>, with another error.</summary>
    public readonly bool TryLong(int index, out long value, ReadOnlySpan<byte> error)
    {
        if (NumberText.TryInt64(Arguments[index], out value)) return true;
        Reply.Error(error);
        return false;
    }

    /// <summary>
    /// Whether a time is in the past. Always false on a replica or during loading, which leave expiration to the primary.
    /// </summary>
    public readonly bool IsPast(UnixMs when) => when <= Now && Db.Expired == ExpiredKeys.Remove;

    /// <summary>
    /// Blocks the client until one of its keys holds a value of this type; then the whole call runs again. See <see cref="KeyWait"/>.
    /// After the timeout, or if the client cannot block, the reply is a null array. This must be the last thing that a command does, and
    /// it must not have replied.
    /// </summary>
    /// <param name="type">The type of value to wait for.</param>
    /// <param name="firstKey">The index of the first key among the arguments.</param>
    /// <param name="keyCount">The number of keys, at least one.</param>
    /// <param name="timeoutMs">The timeout; 0 blocks indefinitely.</param>
    /// <param name="alsoWithoutKey">Also run the call again when a key is deleted or gets another type (XREADGROUP replies with an error
    /// then).</param>
    /// <param name="againInMs">Run the call again after this time, whatever happened.</param>
    public readonly void Block(
        ObjectType type, int firstKey, int keyCount, long timeoutMs, bool alsoWithoutKey = false, long againInMs = long.MaxValue)
    {
        if (MayBlock) Services.Block(this, new KeyWait(type, firstKey, keyCount, timeoutMs, alsoWithoutKey, againInMs));
        else Reply.NullArray();
    }

    /// <summary>What this call has passed to <see cref="Yield"/> in its last slice; null in its first.</summary>
    public readonly object? Progress => Services.Progress;

    /// <summary>
    /// Ends a slice of a long call, which <see cref="MayBlock"/>, is not fast, and has neither replied nor changed anything. In the next
    /// iteration it runs again from the start, with all checks of a new call; anything may have happened to its keys by then.
    /// </summary>
    public readonly void Yield(object progress)
    {
        Invariant.That(MayBlock);
        Services.Yield(progress);
    }

    /// <summary>
    /// Reads the argument at <paramref name="index"/> as a timeout in seconds, with fractions. Replies with an error and returns false if
    /// it is none.
    /// </summary>
    public readonly bool TryTimeoutSeconds(int index, out long timeoutMs)
    {
        timeoutMs = 0;
        if (!ExtendedFloat.TryParse(Arguments[index], out ExtendedFloat seconds))
        {
            Reply.Error(ErrorReplies.TimeoutNotAFloat);
            return false;
        }

        if (seconds.TryToMilliseconds(out timeoutMs)) return IsTimeout(timeoutMs);
        Reply.Error(Arguments[index][0] == (byte)'-' ? ErrorReplies.TimeoutNegative : ErrorReplies.TimeoutOutOfRange);
        return false;
    }

    /// <summary>
    /// Reads the argument at <paramref name="index"/> as a timeout in milliseconds. Replies with an error and returns false if it is none.
    /// </summary>
    public readonly bool TryTimeoutMs(int index, out long timeoutMs) =>
        TryLong(index, out timeoutMs, ErrorReplies.TimeoutNotAnInteger) && IsTimeout(timeoutMs);

    /// <summary>The commands to propagate, if not the call itself.</summary>
    public readonly Propagation Propagation => Services.Propagation;

    /// <summary>Propagates only the arguments before <paramref name="end"/>, because the others were refused.</summary>
    public readonly void PropagateBefore(int end)
    {
        PropagateRewritten(end);
        for (int i = 1; i < end; i++) Propagation.Add(Arguments[i]);
    }

    /// <summary>Begins to propagate the same command with other arguments. It adds the name, which counts as one of them.</summary>
    public readonly void PropagateRewritten(int arguments, PropagationTarget target = PropagationTarget.Both)
    {
        Propagation.Instead(Db.Index, arguments, target);
        Propagation.Add(Row.OriginalNameFor(Arguments[0]));
    }

    private readonly bool IsTimeout(long timeoutMs)
    {
        bool negative = timeoutMs < 0;
        if (!negative && timeoutMs <= long.MaxValue - Now.Value) return true;
        Reply.Error(negative ? ErrorReplies.TimeoutNegative : ErrorReplies.TimeoutOutOfRange);
        return false;
    }

    private readonly void Missed(ReadOnlySpan<byte> key)
    {
        Services.KeyspaceMisses++;
        Notify(EventClass.KeyMiss, "keymiss", key);
    }
}
