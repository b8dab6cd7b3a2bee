using System;
using System.Collections.Generic;
using Hexad.Keyspace;
using Hexad.Structures;

namespace Hexad.Commands;

/// <summary>Deletes single entries of a stream within one edit, and then updates the stream's first and greatest deleted ID once.</summary>
internal ref struct StreamDeletion
{
    private readonly StreamTree _streams;
    private readonly nint _root;
    private readonly StreamId _first;
    private readonly List<StreamId> _deleted;
    private StreamId _greatest;
    private bool _isFirstDeleted;

    public StreamDeletion(in CommandContext call, nint root)
    {
        _streams = call.Services.Databases.Collections.Streams;
        _root = root;
        _first = StreamTree.FactsOf(root).FirstId;
        _deleted = call.Services.DeletedIds;
        _deleted.Clear();
    }

    /// <summary>The number of deleted entries.</summary>
    public readonly long Count => _deleted.Count;

    /// <summary>Deletes an entry. Returns false if there is none with this ID.</summary>
    public bool Delete(StreamId id)
    {
        if (!_streams.Delete(_root, id)) return false;
        _deleted.Add(id);
        _isFirstDeleted |= id == _first;
        if (id > _greatest) _greatest = id;
        return true;
    }

    /// <summary>Ends the deletions; the edit of the stream is still open.</summary>
    public readonly void End()
    {
        if (_deleted.Count > 0) _streams.NoteDeleted(_root, _greatest, _isFirstDeleted);
    }

    /// <summary>Ends the deletions of a trim, which do not count for the greatest deleted ID.</summary>
    public readonly void EndTrim()
    {
        if (_deleted.Count > 0) _streams.NoteDeleted(_root, StreamId.Zero, _isFirstDeleted);
    }

    /// <summary>
    /// Propagates the last deletions as a trim: XTRIM if they were the oldest entries, otherwise XDEL, and an XSETID that takes back what
    /// XDEL does to the greatest deleted ID.
    /// </summary>
    public static void PropagateTrim(in CommandContext call, in StreamFacts facts)
    {
        List<StreamId> deleted = call.Services.DeletedIds;
        if (deleted.Count == 0) return;
        Propagation also = call.Propagation;
        if (facts.Length == 0 || deleted[^1] < facts.FirstId)
        {
            also.Also(call.Db.Index, 4);
            also.Add("XTRIM"u8);
            also.Add(call[1]);
            also.Add("MAXLEN"u8);
            also.Add(facts.Length);
            return;
        }

        Propagate(call);
        Span<byte> text = stackalloc byte[StreamId.MaxBytes];
        also.Also(call.Db.Index, 7);
        also.Add("XSETID"u8);
        also.Add(call[1]);
        also.Add(facts.LastId.Format(text));
        for (int i = 0; i < 2; i++)
        {
            also.Add("MAXDELETEDID"u8);
            also.Add(facts.MaxDeletedId.Format(text));
        }
    }

    /// <summary>
    /// Whether an XSETID is that of <see cref="PropagateTrim"/>. XSETID ignores the ID 0-0, and a form that other servers refuse would end
    /// their replication, so that one names the option twice.
    /// </summary>
    public static bool RestoresMaxDeleted(in CommandContext call) => call.Db.Expired == ExpiredKeys.Ignore && call.Count == 7
        && call.IsKeyword(3, "MAXDELETEDID"u8) && call.IsKeyword(5, "MAXDELETEDID"u8);

    /// <summary>Propagates the last deletions on the stream under argument 1 as XDEL, after what the call has propagated so far.</summary>
    public static void Propagate(in CommandContext call)
    {
        List<StreamId> deleted = call.Services.DeletedIds;
        if (deleted.Count == 0) return;
        Propagation also = call.Propagation;
        also.Also(call.Db.Index, deleted.Count + 2);
        also.Add("XDEL"u8);
        also.Add(call[1]);
        Span<byte> text = stackalloc byte[StreamId.MaxBytes];
        foreach (StreamId id in deleted) also.Add(id.Format(text));
    }
}
