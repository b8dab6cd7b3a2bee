// PFADD, PFCOUNT, PFMERGE and their debugging commands. The values are strings: see HyperLogLog.
using System;
using System.Globalization;
using System.Text;
using Hexad.Core;
using Hexad.Keyspace;
using Hexad.Options;
using Hexad.Structures;

namespace Hexad.Commands;

internal static class HyperLogLogCommands
{
    [Command("PFADD", arity: -2, Flags.Write | Flags.DenyOom | Flags.Fast, Group.HyperLogLog, since: "2.8.9",
        syntax: "key:key [element+]",
        Summary = "Adds elements to a HyperLogLog, creating it if it does not exist.", Complexity = "O(1) for each element.")]
    [Key(1, KeyFlags.ReadWrite | KeyFlags.Insert)]
    internal static void PfAdd(ref CommandContext call)
    {
        EntryRef entry = call.FindForWrite(call[1]);
        if (entry.Found && !IsSketch(ref call, entry)) return;
        SketchBench bench = call.Services.Sketches;
        bool created = !entry.Found;
        int raised = created ? 1 : 0;
        if (!created && HyperLogLog.IsDense(entry.GetString(default)))
        {
            raised = AddToDense(ref call, ref entry);
        }
        else
        {
            if (created) bench.LoadEmpty();
            else bench.Load(entry.GetString(default));
            if (!TryAddAll(ref call, bench, ref raised)) return;
            if (raised > 0) Keep(ref call, ref entry, bench);
        }

        if (raised > 0) Changed(ref call, created, raised);
        call.Reply.Integer(raised > 0 ? 1 : 0);
    }

    [Command("PFCOUNT", arity: -2, Flags.ReadOnly | Flags.MayReplicate, Group.HyperLogLog, since: "2.8.9",
        syntax: "key:key+",
        Summary = "Returns the estimated number of distinct elements in a HyperLogLog, or in the union of several.",
        Complexity = "O(1) for one key, O(N) where N is the number of keys, with a high constant factor.",
        AcrossSlots = AcrossSlots.Compute)]
    [Key(1, KeyFlags.ReadWrite | KeyFlags.Access, Last = -1)]
    internal static void PfCount(ref CommandContext call)
    {
        if (call.Count > 2)
        {
            byte[] registers = call.Services.Sketches.Registers;
            Array.Clear(registers);
            for (int i = 1; i < call.Count; i++)
            {
                EntryRef source = call.Find(call[i]);
                if (source.Found && (!IsSketch(ref call, source) || !TryMerge(ref call, source, registers))) return;
            }

            call.Reply.Integer((long)HyperLogLog.Count(registers));
            return;
        }

        EntryRef entry = call.Find(call[1]);
        if (!entry.Found)
        {
            call.Reply.Integer(0);
            return;
        }

        if (!IsSketch(ref call, entry)) return;
        ReadOnlySpan<byte> sketch = entry.GetString(default);
        if (!HyperLogLog.TryCachedCount(sketch, out ulong count))
        {
            if (!HyperLogLog.TryCount(sketch, out count))
            {
                call.Reply.Error(ErrorReplies.CorruptedHyperLogLog);
                return;
            }

            // The cardinality is cached in the value, so this is a change that replicas need.
            HyperLogLog.CacheCount(call.Db.Writable(ref entry, 0), count);
            call.Changed(call[1]);
            call.Propagation.Force();
        }

        call.Reply.Integer((long)count);
    }

    [Command("PFMERGE", arity: -2, Flags.Write | Flags.DenyOom, Group.HyperLogLog, since: "2.8.9",
        syntax: "destkey:key [sourcekey:key+]",
        Summary = "Merges HyperLogLogs into one that counts the elements of all of them.",
        Complexity = "O(N) where N is the number of HyperLogLogs, with a high constant factor.", AcrossSlots = AcrossSlots.Compute)]
    [Key(1, KeyFlags.ReadWrite | KeyFlags.Access | KeyFlags.Insert)]
    [Key(2, KeyFlags.ReadOnly | KeyFlags.Access, Last = -1)]
    internal static void PfMerge(ref CommandContext call)
    {
        SketchBench bench = call.Services.Sketches;
        byte[] registers = bench.Registers;
        Array.Clear(registers);
        bool dense = false;
        for (int i = 1; i < call.Count; i++)
        {
            EntryRef source = call.Find(call[i]);
            if (!source.Found) continue;
            if (!IsSketch(ref call, source) || !TryMerge(ref call, source, registers)) return;
            dense |= HyperLogLog.IsDense(source.GetString(default));
        }

        EntryRef entry = call.FindForWrite(call[1]);
        bool created = !entry.Found;
        if (!created && HyperLogLog.IsDense(entry.GetString(default)))
        {
            Span<byte> sketch = call.Db.Writable(ref entry, 0);
            RegisterKernels.Pack(registers, sketch[HyperLogLog.HeaderBytes..]);
            HyperLogLog.ForgetCount(sketch);
        }
        else
        {
            if (created) bench.LoadEmpty();
            else bench.Load(entry.GetString(default));
            if (dense && !bench.TryMakeDense())
            {
                call.Reply.Error(ErrorReplies.CorruptedHyperLogLog);
                return;
            }

            bench.RaiseAll(call.Services.Options.HllSparseMaxBytes);
            Keep(ref call, ref entry, bench);
        }

        Changed(ref call, created, 1);
        call.Reply.Ok();
    }

    [Command("PFDEBUG", arity: 3, Flags.Write | Flags.DenyOom | Flags.Admin, Group.HyperLogLog, since: "2.8.9",
        syntax: "subcommand key:key",
        Summary = "Returns the internal representation of a HyperLogLog, for debugging.", Complexity = "N/A", Doc = DocFlags.SysCmd)]
    [Key(2, KeyFlags.ReadWrite | KeyFlags.Access)]
    internal static void PfDebug(ref CommandContext call)
    {
        EntryRef entry = call.FindForWrite(call[2]);
        if (!entry.Found)
        {
            call.Reply.Error(ErrorReplies.KeyDoesNotExist);
            return;
        }

        if (!IsSketch(ref call, entry)) return;
        // As Redis: the value is converted to a raw string before the subcommand is known, and stays one.
        if (entry.Encoding != ObjectEncoding.Raw)
            call.Db.Overwrite(ref entry, entry.GetString(default).ToArray(), Lifetime.Keep, StringForm.Raw);
        if (call.IsKeyword(1, "GETREG"u8))
        {
            if (MakeDense(ref call, ref entry, out _)) ReplyRegisters(ref call, entry.GetString(default));
        }
        else if (call.IsKeyword(1, "DECODE"u8)) Decode(ref call, entry.GetString(default));
        else if (call.IsKeyword(1, "ENCODING"u8)) call.Reply.Simple(HyperLogLog.IsDense(entry.GetString(default)) ? "dense"u8 : "sparse"u8);
        else if (call.IsKeyword(1, "TODENSE"u8))
        {
            if (MakeDense(ref call, ref entry, out bool changed)) call.Reply.Integer(changed ? 1 : 0);
        }
        else call.Reply.Error([.. "ERR Unknown PFDEBUG subcommand '"u8, .. ErrorReplies.UpToZero(call[1]), .. "'"u8]);
    }

    [Command("PFSELFTEST", arity: 1, Flags.Admin, Group.HyperLogLog, since: "2.8.9",
        Summary = "Runs a self-test of the HyperLogLog implementation.", Complexity = "N/A", Doc = DocFlags.SysCmd)]
    internal static void PfSelfTest(ref CommandContext call)
    {
        string? fault = SketchSelfTest.Run(call.Services.SeededRandom, call.Services.Options.HllSparseMaxBytes);
        if (fault is null) call.Reply.Ok();
        else call.Reply.Error("TESTFAILED " + fault);
    }

    private static bool IsSketch(ref CommandContext call, EntryRef entry)
    {
        if (!call.Holds(entry, ObjectType.String)) return false;
        if (entry.Encoding != ObjectEncoding.Int && HyperLogLog.IsSketch(entry.GetString(default))) return true;
        call.Reply.Error(ErrorReplies.NotAHyperLogLog);
        return false;
    }

    private static bool TryMerge(ref CommandContext call, EntryRef entry, byte[] registers)
    {
        if (HyperLogLog.TryMerge(entry.GetString(default), registers)) return true;
        call.Reply.Error(ErrorReplies.CorruptedHyperLogLog);
        return false;
    }

    /// <summary>Adds the elements to a dense sketch in place. Returns the number of registers that changed.</summary>
    private static int AddToDense(ref CommandContext call, ref EntryRef entry)
    {
        int raised = 0;
        for (int i = 2; i < call.Count; i++)
        {
            (int register, int value) = HyperLogLog.PositionOf(call[i]);
            if (HyperLogLog.RegisterAt(entry.GetString(default), register) >= value) continue;
            HyperLogLog.SetRegister(call.Db.Writable(ref entry, 0), register, value);
            raised++;
        }

        if (raised > 0) HyperLogLog.ForgetCount(call.Db.Writable(ref entry, 0));
        return raised;
    }

    private static bool TryAddAll(ref CommandContext call, SketchBench bench, ref int raised)
    {
        for (int i = 2; i < call.Count; i++)
        {
            (int register, int value) = HyperLogLog.PositionOf(call[i]);
            SketchChange change = bench.Raise(register, value, call.Services.Options.HllSparseMaxBytes);
            if (change == SketchChange.Raised) raised++;
            if (change != SketchChange.Damaged) continue;
            call.Reply.Error(ErrorReplies.CorruptedHyperLogLog);
            return false;
        }

        return true;
    }

    private static void Keep(ref CommandContext call, ref EntryRef entry, SketchBench bench)
    {
        HyperLogLog.ForgetCount(bench.Sketch);
        if (entry.Found) call.Db.Overwrite(ref entry, bench.Sketch, Lifetime.Keep, StringForm.Raw);
        else entry = call.Db.SetString(call[1], bench.Sketch, Lifetime.Forever, StringForm.Raw);
        bench.Clear();
    }

    private static void Changed(ref CommandContext call, bool created, int changes)
    {
        if (created) call.Created(call[1], call.Db);
        call.Wrote(call[1], EventClass.String, "pfadd", changes);
    }

    private static bool MakeDense(ref CommandContext call, ref EntryRef entry, out bool changed)
    {
        changed = !HyperLogLog.IsDense(entry.GetString(default));
        if (!changed) return true;
        SketchBench bench = call.Services.Sketches;
        bench.Load(entry.GetString(default));
        if (!bench.TryMakeDense())
        {
            call.Reply.Error(ErrorReplies.CorruptedHyperLogLog);
            return false;
        }

        call.Db.Overwrite(ref entry, bench.Sketch, Lifetime.Keep, StringForm.Raw);
        bench.Clear();
        call.Services.Changes++;
        return true;
    }

    private static void ReplyRegisters(ref CommandContext call, ReadOnlySpan<byte> sketch)
    {
        call.Reply.Array(HyperLogLog.Registers);
        for (int i = 0; i < HyperLogLog.Registers; i++) call.Reply.Integer(HyperLogLog.RegisterAt(sketch, i));
    }

    private static void Decode(ref CommandContext call, ReadOnlySpan<byte> sketch)
    {
        if (HyperLogLog.IsDense(sketch))
        {
            call.Reply.Error(ErrorReplies.HyperLogLogNotSparse);
            return;
        }

        var text = new StringBuilder();
        var runs = new SparseRuns(sketch[HyperLogLog.HeaderBytes..], goesBeyond: true);
        while (runs.MoveNext())
        {
            if (runs.Value > 0) text.Append(CultureInfo.InvariantCulture, $"v:{runs.Value},{runs.Length} ");
            else text.Append(CultureInfo.InvariantCulture, $"{(runs.IsLong ? 'Z' : 'z')}:{runs.Length} ");
        }

        call.Reply.Bulk(text.ToString().TrimEnd());
    }
}
