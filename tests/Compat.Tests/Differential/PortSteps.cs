// The steps that docs/reference/primary-port.md lists as different on that port of a sharded cluster. They are not drawn for it.
// This does not ask the port for its ways, so that a call which it refuses by mistake is a mismatch.
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Engine;
using Hexad.Serving;
using Hexad.Wire.Resp;

namespace Hexad.Compat.Tests.Differential;

/// <summary>Decides which steps three shards must answer as one server does.</summary>
internal sealed class PortSteps
{
    // The keys that may hold a value which has been copied between nodes.
    private readonly HashSet<string> _copied = [];

    /// <summary>Judges the next step of an episode.</summary>
    public bool AreAlike(Call[] step)
    {
        _copied.UnionWith(step.Where(call => RowOf(call)?.AcrossSlots == AcrossSlots.Compute && IsAcrossSlots(call))
            .SelectMany(KeysOf));
        foreach (Call exec in step.Where(call => call.Is("EXEC") && call.Inner.Any(IsAcrossSlots)))
            _copied.UnionWith(exec.Inner.SelectMany(KeysOf));
        if (step.SelectMany(call => call.Inner.Append(call)).Any(call => call.Is("OBJECT ENCODING") && _copied.Contains(call.At(2))))
            return false;

        // Each shard has its own memory, and checks the calls that reach it.
        if (step[0].Has("maxmemory") && step.Any(call => call.Is("MULTI") || IsAcrossSlots(call))) return false;
        return step.All(call => call.Is("EXEC") ? IsTransactionAlike(call.Inner, step[0].Is("WATCH")) : IsAlike(call));
    }

    /// <summary>Whether a call has the same reply and effect in a script on copies. A copy has its own encoding and counters.</summary>
    public static bool IsAlikeOnCopies(Call call) =>
        IsAlike(call) && !UsesAllKeys(call) && !call.Is("OBJECT", "MEMORY", "VINFO", "RESTORE-ASKING", "PFDEBUG");

    public static List<string> KeysOf(Call call)
    {
        int at = 0;
        ArgumentRange[] ranges = [.. call.Arguments.Select(word => new ArgumentRange((at += word.Length) - word.Length, word.Length))];
        Arguments arguments = new(Encoding.Latin1.GetBytes(string.Concat(call.Arguments)), ranges);
        List<string> names = [];
        if (CommandTable.Set.Find(arguments) is not { } row) return names;
        for (CallKeys keys = new(row, arguments); keys.MoveNext();) names.Add(call.At(keys.Position));
        return names;
    }

    private static bool IsAlike(Call call)
    {
        if (call.Inner is [Call scripted]) return IsAlike(scripted) && !IsAcrossSlots(scripted) && !UsesAllKeys(scripted);
        if (call.Is("SORT", "SORT_RO")) return !call.After("BY").Any(by => by.Contains('*')) && call.After("GET").All(get => get == "#");
        if (call.Is("EVAL", "EVAL_RO", "FCALL", "FCALL_RO")) return !IsAcrossSlots(call);
        return !call.Is("REPLICAOF", "SLAVEOF", "FAILOVER");
    }

    private static bool IsTransactionAlike(IReadOnlyList<Call> calls, bool watches)
    {
        bool hasKeys = watches;
        for (int i = 0; i < calls.Count; i++)
        {
            Call call = calls[i];
            if (call.Is("RESTORE-ASKING")) return false;
            if (UsesAllKeys(call) && hasKeys && calls.Skip(i).Any(later => KeysOf(later).Count > 0)) return false;
            hasKeys |= KeysOf(call).Count > 0;
        }

        return true;
    }

    private static CommandRow? RowOf(Call call) => CommandTable.Find(Encoding.Latin1.GetBytes(call.Name));

    private static bool UsesAllKeys(Call call) => call.Is("KEYS", "SCAN", "DBSIZE", "RANDOMKEY", "FLUSHDB", "FLUSHALL", "SWAPDB");

    private static bool IsAcrossSlots(Call call) => KeysOf(call).DistinctBy(key => SlotIndex.Of(Encoding.Latin1.GetBytes(key))).Count() > 1;
}
