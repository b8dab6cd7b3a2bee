using System;
using Hexad.Keyspace;
using Hexad.Options;
using Hexad.Structures;

namespace Hexad.Commands;

/// <summary>
/// A stream that is being changed or built: see <see cref="CollectionWrites"/>. Unlike other collections, an empty stream is not deleted.
/// To read a stream, its <see cref="Root"/> is enough: see <see cref="StreamTree"/> and <see cref="StreamReader"/>.
/// </summary>
internal ref struct StreamEdit
{
    private CollectionEdit _edit;
    private EntryRef _entry;

    private StreamEdit(StreamTree tree, CollectionEdit edit, EntryRef entry)
    {
        Tree = tree;
        _edit = edit;
        _entry = entry;
    }

    /// <summary>Begins to change the stream of an entry, or to build one if the key does not exist.</summary>
    public static StreamEdit Begin(scoped in CommandContext call, EntryRef entry)
    {
        var stream =
            new StreamEdit(call.Services.Databases.Collections.Streams, CollectionWrites.Begin(call, ref entry, ObjectType.Stream), entry);
        if (!entry.Found) stream._edit.Become(ObjectEncoding.Stream, stream.Tree.Create(StreamIdempotence.DefaultLimits(call.Services)));
        return stream;
    }

    /// <summary>The structure of all streams, which changes entries.</summary>
    public StreamTree Tree { get; }

    /// <summary>The structure that changes consumer groups.</summary>
    public readonly StreamGroups Groups => Tree.Groups;

    /// <summary>The structure that changes the idempotent IDs of producers.</summary>
    public readonly StreamProducers Producers => Tree.Producers;

    /// <summary>The root of the stream.</summary>
    public readonly nint Root => _edit.Root;

    /// <summary>
    /// Adds a consumer to a group if there is none with this name: XREADGROUP, XCLAIM and XAUTOCLAIM create consumers implicitly. After the
    /// end of the edit, the caller calls <see cref="CreatedConsumer"/>.
    /// </summary>
    public readonly bool TryAddConsumer(in CommandContext call, StreamGroup group, ReadOnlySpan<byte> name, out StreamConsumer consumer) =>
        Groups.TryAddConsumer(Root, group, name, call.Now.Value, StreamConsumer.NeverActive, out consumer);

    /// <inheritdoc cref="CollectionWrites.Save"/>
    public void Save(scoped in CommandContext call, scoped ReadOnlySpan<byte> key)
    {
        CollectionWrites.Save(call, ref _edit, ref _entry, key, isEmpty: false);
        call.Db.NoteModified(key);
    }

    /// <inheritdoc cref="CollectionWrites.Finish"/>
    public void Finish(scoped in CommandContext call, scoped ReadOnlySpan<byte> key, string eventName, long changes) =>
        CollectionWrites.Finish(call, ref _edit, ref _entry, key, isEmpty: false, EventClass.Stream, eventName, changes);

    /// <summary>
    /// Ends a change that leaves the entries as they are. As Redis: it is counted and published, but does not affect clients that watch the
    /// key.
    /// </summary>
    public void FinishMetadata(scoped in CommandContext call, scoped ReadOnlySpan<byte> key, string eventName)
    {
        Save(call, key);
        call.Services.Changes++;
        call.Notify(EventClass.Stream, eventName, key);
    }

    /// <summary>Counts and publishes that a consumer was created.</summary>
    public static void CreatedConsumer(in CommandContext call, ReadOnlySpan<byte> key)
    {
        call.Services.Changes++;
        call.Notify(EventClass.Stream, "xgroup-createconsumer", key);
    }

    /// <summary>
    /// Finds the stream under argument 1 and its group named by argument 2. Replies with an error and returns false if one does not exist.
    /// </summary>
    public static bool TryFindGroup(in CommandContext call, out EntryRef entry, out StreamGroup group)
    {
        entry = call.Find(call[1]);
        return TryGroupOf(call, entry, out group);
    }

    /// <summary>As <see cref="TryFindGroup"/>, if the key has been looked up already.</summary>
    public static bool TryGroupOf(in CommandContext call, EntryRef entry, out StreamGroup group)
    {
        group = default;
        if (entry.Found && !call.Holds(entry, ObjectType.Stream)) return false;
        if (entry.Found) group = StreamGroups.Find(entry.Root, call[2]);
        if (group.Found) return true;
        call.Reply.Error(ErrorReplies.NoKeyOrGroup(ErrorReplies.UpToZero(call[1]), ErrorReplies.UpToZero(call[2])));
        return false;
    }
}
