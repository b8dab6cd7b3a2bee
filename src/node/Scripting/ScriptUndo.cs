// The last resort for a script that runs in place although no dry run has shown that it stays in its slot. Each key is saved whole before
// its first write. If the script then needs another slot, RESTORE and DEL put the keys back, as further commands of the same script. So
// replicas, files, indexes and the change log follow without knowing about it, and no client sees the state in between.
using System;
using System.Collections.Generic;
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
    private long _savedBytes;

    public List<RestoringCall> Calls { get; } = [];

    /// <summary>False if it has written a key that RESTORE would cut off from other keys.</summary>
    public bool IsComplete { get; private set; } = true;

    /// <summary>Takes a write before it runs. False if its keys are too large.</summary>
    public bool TrySave(CommandRow row, in Arguments call, int database)
    {
        bool isAnywhere = row.Has(Traits.WritesOtherDatabase) || (row.Has(Traits.MayWriteOtherDatabase) && call.Count > 4);
        (int first, int last) = isAnywhere ? (0, node.Databases.VisibleCount - 1) : (database, database);
        for (var keys = new CallKeys(row, call); keys.MoveNext();)
        {
            if ((keys.Flags & KeyFlags.ReadOnly) != 0 && row.Keys.Length > 1) continue;
            for (int index = first; index <= last; index++)
                if (!TrySave(index, Encoding.Latin1.GetString(call[keys.Position]))) return false;
        }

        return true;
    }

    private bool TrySave(int database, string key)
    {
        if (_saved.Contains((database, key))) return true;
        long bytes = data.BytesOf(database, key);
        if (_savedBytes + bytes > Math.Min((long)node.Options.ProtoMaxBulkBytes, Propagation.HighestLimitBytes / 2)) return false;
        _savedBytes += bytes;
        _saved.Add((database, key));
        if (data.CallToRestore(database, key) is { } call) Calls.Add(call);
        else IsComplete = false;
        return true;
    }
}
