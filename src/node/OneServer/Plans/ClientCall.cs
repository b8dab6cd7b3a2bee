using System;
using System.Collections.Generic;
using System.Globalization;
using System.Linq;
using System.Text;
using Hexad.Commands;
using Hexad.Core;
using Hexad.CrossShard;
using Hexad.Serving;
using Hexad.Wire.Resp;

namespace Hexad.OneServer;

/// <summary>A key of a call: its position among the arguments, and what the command does with it.</summary>
internal readonly record struct CallKey(int At, byte[] Name, int Slot, int Database, KeyFlags Flags)
{
    /// <summary>The same for equal keys.</summary>
    public (int Database, string Name) Identity => (Database, Encoding.Latin1.GetString(Name));

    public KeyName FullName => new(Database, Name);

    /// <summary>A call of the port on this key. The client's permissions have been checked for its own command.</summary>
    public TransactionCall Call(string command, params byte[][] rest) =>
        TransactionCall.Of(Slot, Database, [.. command.Split(' ').Select(ClientCall.Word), Name, .. rest]) with
        {
            IsTrusted = true,
            IsResp2 = true,
        };
}

/// <summary>A copy of a client's call that becomes a transaction, or a part of one. It is taken apart only on demand.</summary>
internal sealed class ClientCall(CommandRow row, in Arguments call, int database, bool isResp3, KeySlots slots)
{
    public CommandRow Row => row;

    public int Database => Whole.Database;

    public bool IsResp3 => isResp3;

    /// <summary>In MULTI: the user of its position, as which its script runs on copies.</summary>
    public SessionUser? User { get; set; }

    public bool IsScript => (row.Flags & Flags.RunsScript) != 0;

    /// <summary>Whether it is a script with keys in several slots.</summary>
    public bool RunsOnCopies => IsScript && Whole.Slot == CommandRouting.SeveralSlots;

    /// <summary>The call as it is.</summary>
    public TransactionCall Whole { get; } = TransactionCall.Of(CommandRouting.SlotOf(row, call, slots), database, row, call);

    public byte[][] Words => field ??= [.. Enumerable.Range(0, Whole.Ranges.Length).Select(index => Whole.Arguments[index].ToArray())];

    public List<CallKey> Keys => field ??= FindKeys();

    public static byte[] Word(string text) => Encoding.ASCII.GetBytes(text);

    public static byte[] Word(long number) => Word(number.ToString(CultureInfo.InvariantCulture));

    public static TransactionCall WithoutKeys(string command) => TransactionCall.Of(CommandRouting.NoSlot, 0, Word(command));

    public static bool MayWrite(CommandRow row, KeyFlags key) => row.MayWrite && ((key & KeyFlags.ReadOnly) == 0 || row.Keys.Length == 1);

    public bool MayWrite(CallKey key) => MayWrite(row, key.Flags);

    /// <summary>A plan that locks some keys of this call as the command uses them, and begins with reads.</summary>
    public Plan Read(List<CallKey> locked, IReadOnlyList<TransactionCall> reads, Func<byte[][], Plan> next) =>
        Plan.Read(locked.ConvertAll(key => new KeyLock(row, key.Slot, key.Name, MayWrite(key))), reads, next);

    /// <summary>The call with only some of its keys, which are in one slot, and the arguments that belong to these.</summary>
    public TransactionCall With(IReadOnlyList<CallKey> keys)
    {
        KeySpec spec = row.Keys[0];
        int first = Keys[0].At, end = Keys[^1].At + spec.Step, at = first;
        byte[][] words = new byte[first + keys.Count * spec.Step + Words.Length - end][];
        Array.Copy(Words, words, first);
        if (spec.Find == KeyFind.KeyNum) words[spec.Index + spec.KeyNum] = Word(keys.Count);
        for (int i = 0; i < keys.Count; i++, at += spec.Step) Array.Copy(Words, keys[i].At, words, at, spec.Step);
        Array.Copy(Words, end, words, at, Words.Length - end);
        return TransactionCall.Of(keys[0].Slot, Database, words);
    }

    /// <summary>The keys of each slot, in the order of their first ones.</summary>
    public List<List<CallKey>> BySlot()
    {
        var groups = new List<List<CallKey>>(Keys.Count);
        var bySlot = new Dictionary<int, List<CallKey>>(Keys.Count);
        foreach (CallKey key in Keys)
        {
            if (!bySlot.TryGetValue(key.Slot, out List<CallKey>? group)) groups.Add(bySlot[key.Slot] = group = new(1));
            group.Add(key);
        }

        return groups;
    }

    private List<CallKey> FindKeys()
    {
        List<CallKey> found = [];
        Arguments arguments = Whole.Arguments;
        for (var keys = new CallKeys(row, arguments); keys.MoveNext();)
            found.Add(new CallKey(keys.Position, arguments[keys.Position].ToArray(), keys.SlotBy(slots), Database, keys.Flags));
        return found;
    }
}
