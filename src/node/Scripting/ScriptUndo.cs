// The last resort for a script that runs in place although no dry run has shown that it stays in its slot. A write to some elements of a
// large key is noted with its inverse. Before any other write, the key is saved whole. If the script then needs another slot, these
// commands put the keys back, the latest first, as further commands of the same script. So replicas, files, indexes and the change log
// follow without knowing about it, and no client sees the state in between.
using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Commands;
using Hexad.Serving;
using Hexad.Wire.Resp;

namespace Hexad.Scripting;

/// <summary>The keys that one run of a script has written, as they were before.</summary>
internal sealed class ScriptUndo(NodeState node, IDataOverlay data)
{
    public const string TooLarge = "CROSSSLOT On primary-port, a script that computes keys may write only to keys of proto-max-bulk-len "
        + "bytes together, unless a dry run can follow it. Pass all its keys in KEYS";

    /// <summary>What an error adds unless <see cref="IsComplete"/>.</summary>
    public const string Remainder = ", except those to time series with rules";

    private readonly HashSet<(int Database, string Key)> _saved = [];

    // Those of the write that runs next.
    private readonly List<Inverse> _inverses = [];
    private long _savedBytes;

    /// <summary>In the order in which they must run.</summary>
    public Stack<RestoringCall> Calls { get; } = [];

    /// <summary>False if it has written a key that RESTORE would cut off from other keys.</summary>
    public bool IsComplete { get; private set; } = true;

    /// <summary>Takes a write before it runs. False if its keys are too large.</summary>
    public bool TrySave(CommandRow row, in Arguments call, int database)
    {
        bool isAnywhere = row.Has(Traits.WritesOtherDatabase) || (row.Has(Traits.MayWriteOtherDatabase) && call.Count > 4);
        (int first, int last) = isAnywhere ? (0, node.Databases.VisibleCount - 1) : (database, database);
        HashSet<(int Database, string Key)> whole = [];
        for (var keys = new CallKeys(row, call); keys.MoveNext();)
        {
            if ((keys.Flags & KeyFlags.ReadOnly) != 0 && row.Keys.Length > 1) continue;
            string key = Encoding.Latin1.GetString(call[keys.Position]);
            for (int index = first; index <= last; index++)
            {
                if (_saved.Contains((index, key))) continue;
                if (data.InverseOf(row, call, index, key) is { } inverse) _inverses.Add(inverse);
                else whole.Add((index, key));
            }
        }

        _savedBytes += whole.Sum(each => data.BytesOf(each.Database, each.Key));
        if (_savedBytes > Math.Min((long)node.Options.ProtoMaxBulkBytes, Propagation.HighestLimitBytes / 2)) return false;
        _saved.UnionWith(whole);
        foreach ((int index, string key) in whole)
        {
            if (data.CallToRestore(index, key) is { } restore) Calls.Push(restore);
            else IsComplete = false;
        }

        return true;
    }

    /// <summary>Takes the reply of each command that has run.</summary>
    public void NoteReply(ReadOnlySpan<byte> reply)
    {
        if (_inverses.Count == 0) return;
        string text = Encoding.Latin1.GetString(reply);
        foreach (RestoringCall undo in text[0] == '-' ? [] : _inverses.SelectMany(inverse => inverse(text)))
        {
            Calls.Push(undo);
            _savedBytes += undo.Bytes.Length;
        }

        _inverses.Clear();
    }
}
