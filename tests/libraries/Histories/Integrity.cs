using System.Collections.Generic;
using System.Linq;

namespace Hexad.Histories;

/// <summary>The checks that hold for every reply, also for one from data that a fault discarded afterwards.</summary>
internal static class Integrity
{
    public static Violation? Check(Key key)
    {
        var writes = new Dictionary<long, Access>();
        var invocationsUs = new List<long>();
        foreach (Access access in key.Accesses)
        {
            if (!access.IsWrite) continue;
            if (access.Id != 0 && key.Model != KeyModel.Deliveries) writes.Add(access.Id, access);
            if (access.Operation.Outcome != Outcome.Refused) invocationsUs.Add(access.Operation.InvokedUs);
        }

        invocationsUs.Sort();
        foreach (Access access in key.Accesses)
        {
            if (access.Operation.Outcome != Outcome.Acknowledged) continue;
            Violation? violation = CheckValues(access, writes) ?? CheckSize(access, invocationsUs) ?? CheckAtomicity(access, writes);
            if (violation is not null) return violation;
        }

        return null;
    }

    private static Violation? CheckValues(Access access, Dictionary<long, Access> writes)
    {
        long[] ids = access.Elements ?? (access.Found is { } found and not 0 ? [found] : []);
        HashSet<long>? seen = ids.Length > 1 ? new(ids.Length) : null;
        foreach (long id in ids)
        {
            if (seen?.Add(id) == false) return Report(Anomaly.Duplicate, $"a reply has {id} twice", access, writes.GetValueOrDefault(id));
            if (access.Key.Model == KeyModel.Deliveries) continue;
            if (!writes.TryGetValue(id, out Access? write)) return Report(Anomaly.Phantom, $"no client wrote {id}", access);
            if (write == access) return Report(Anomaly.Duplicate, $"the write of {id} found its own value", access);
            if (write.Operation.Outcome == Outcome.Refused) return Report(Anomaly.Phantom, $"the write of {id} was refused", access, write);
            if (write.Operation.InvokedUs > access.Operation.CompletedUs)
                return Report(Anomaly.Phantom, $"{id} was seen before it was written", access, write);
        }

        return null;
    }

    private static Violation? CheckSize(Access access, List<long> invocationsUs)
    {
        if (access.Size is not { } size) return null;
        if (size < (access.IsWrite ? 1 : 0)) return Report(Anomaly.BadReply, $"the size cannot be {size}", access);
        bool isPossible = size == 0 || (size <= invocationsUs.Count && invocationsUs[(int)size - 1] <= access.Operation.CompletedUs);
        return isPossible ? null : Report(Anomaly.Duplicate, $"the size is {size}, but fewer writes can have been executed", access);
    }

    /// <summary>An operation that reads two lists or sets sees a write to both in both, or in neither.</summary>
    private static Violation? CheckAtomicity(Access read, Dictionary<long, Access> writes)
    {
        if (read.Elements is not { } elements) return null;
        foreach (Access other in read.Operation.Accesses)
        {
            if (other == read || other.Elements is null) continue;
            HashSet<long> inOther = [.. other.Elements];
            foreach (long id in elements)
            {
                if (!writes.TryGetValue(id, out Access? write)) continue;
                Access? half = write.Operation.Accesses.FirstOrDefault(access => access.IsWrite && access.Key == other.Key);
                if (half is { Id: not 0 } && !inOther.Contains(half.Id))
                    return Report(Anomaly.HalfTransaction, $"{id} is there, but {half.Id} is not in {other.Key}", read, write);
            }
        }

        return null;
    }

    private static Violation Report(Anomaly kind, string text, Access reply, Access? write = null) =>
        new(kind, reply.Key.Name, text, write is null ? [reply.Operation] : [write.Operation, reply.Operation]);
}
