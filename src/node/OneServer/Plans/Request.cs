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
internal readonly record struct RequestKey(int At, byte[] Name, int Slot, int Database, KeyFlags Flags)
{
    /// <summary>The same for equal keys.</summary>
    public (int Database, string Name) Identity => (Database, Encoding.Latin1.GetString(Name));

    public KeyName FullName => new(Database, Name);

    /// <summary>A call of the port on this key. The client's permissions have been checked for its own command.</summary>
    public SlotCall Call(string command, params byte[][] rest) =>
        new(Slot, Database, [.. command.Split(' ').Select(Request.Word), Name, .. rest]) { IsTrusted = true, IsResp2 = true };
}

/// <summary>A copy of a client's call that becomes a transaction, or a part of one.</summary>
internal sealed class Request
{
    public Request(CommandRow row, in Arguments call, int database, bool isResp3, KeySlots slots)
    {
        (Row, Database, IsResp3, Words) = (row, database, isResp3, new byte[call.Count][]);
        for (int i = 0; i < call.Count; i++) Words[i] = call[i].ToArray();
        // The client may know the command by another name. Otherwise its spelling stays, since some errors show it.
        string name = row.FullName == row.Name ? row.Name : row.FullName[..^(row.Name.Length + 1)];
        if (!Ascii.EqualsIgnoreCase(Words[0], name)) Words[0] = Word(name);
        for (var keys = new CallKeys(row, call); keys.MoveNext();)
            Keys.Add(new RequestKey(keys.Position, Words[keys.Position], keys.SlotBy(slots), database, keys.Flags));
    }

    public CommandRow Row { get; }

    public int Database { get; }

    public bool IsResp3 { get; }

    public byte[][] Words { get; }

    public List<RequestKey> Keys { get; } = [];

    /// <summary>The call as it is, if its keys are in one slot.</summary>
    public SlotCall Whole => new(Keys[0].Slot, Database, Words);

    public static byte[] Word(string text) => Encoding.ASCII.GetBytes(text);

    public static byte[] Word(long number) => Word(number.ToString(CultureInfo.InvariantCulture));

    public bool MayWrite(RequestKey key) =>
        (Row.Flags & Flags.ReadOnly) == 0 && ((key.Flags & KeyFlags.ReadOnly) == 0 || Row.Keys.Length == 1);

    /// <summary>The call with only some of its keys, which are in one slot, and the arguments that belong to these.</summary>
    public SlotCall With(IReadOnlyList<RequestKey> keys)
    {
        KeySpec spec = Row.Keys[0];
        int first = Keys[0].At, end = Keys[^1].At + spec.Step, at = first;
        byte[][] words = new byte[first + keys.Count * spec.Step + Words.Length - end][];
        System.Array.Copy(Words, words, first);
        if (spec.Find == KeyFind.KeyNum) words[spec.Index + spec.KeyNum] = Word(keys.Count);
        for (int i = 0; i < keys.Count; i++, at += spec.Step) System.Array.Copy(Words, keys[i].At, words, at, spec.Step);
        System.Array.Copy(Words, end, words, at, Words.Length - end);
        return new SlotCall(keys[0].Slot, Database, words);
    }

    /// <summary>The keys of each slot, in the order of their first ones.</summary>
    public List<List<RequestKey>> BySlot()
    {
        var groups = new List<List<RequestKey>>(Keys.Count);
        var bySlot = new Dictionary<int, List<RequestKey>>(Keys.Count);
        foreach (RequestKey key in Keys)
        {
            if (!bySlot.TryGetValue(key.Slot, out List<RequestKey>? group)) groups.Add(bySlot[key.Slot] = group = new(1));
            group.Add(key);
        }

        return groups;
    }
}
