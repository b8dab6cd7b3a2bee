// As text, each line is one of these. Names are escaped like prefixes, and a reader skips the lines that it does not know.
//
//   failing KIND NAME COMMAND
//   cost CALL BYTES PER-SECOND DATABASE KEY
//   NEED unlisted CALLS
//   NEED keys PREFIXES USED-PREFIXES STRAINS CALLS EXAMPLES
using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Core;

namespace Hexad.Serving;

/// <summary>What a key group would do for a call after a division.</summary>
public enum GroupNeed
{
    /// <summary>It would fail without one.</summary>
    Required,

    /// <summary>It would run on copies, or wait for the locks of a frequent key.</summary>
    Useful,

    /// <summary>It is a frequent transaction on ever other keys, which should spread over the shards.</summary>
    None,
}

/// <summary>A call that several shards would refuse, such as ("the script", its SHA-1), and the command in it that is the cause.</summary>
public readonly record struct FailingCall(string Kind, string Name, string Command = "")
{
    public override string ToString() => $"{Kind} {Name}{(Command.Length == 0 ? "" : $", which calls {Command.ToUpperInvariant()}")}";
}

/// <summary>
/// What a single shard has observed, in bounded lists that never expire. Each need has a list of its own, so that a wide prefix of a
/// harmless call neither swallows nor evicts the prefix of one that would fail.
/// </summary>
public sealed class ObservedCalls
{
    public const int MaxFailing = 32, MaxTextOfList = 12 * 1024;

    internal static readonly GroupNeed[] Needs = Enum.GetValues<GroupNeed>();

    private readonly RelatedKeys[] _lists = Array.ConvertAll(Needs, static _ => new RelatedKeys { Expires = false });
    private readonly List<FailingCall> _failing = [];
    private long _failingChangeCount;

    public IReadOnlyList<FailingCall> Failing => _failing;

    public CallCosts Costs { get; } = new();

    /// <summary>Grows when the text may have changed.</summary>
    public long ChangeCount =>
        _failingChangeCount + Costs.ChangeCount + _lists[0].ChangeCount + _lists[1].ChangeCount + _lists[2].ChangeCount;

    public RelatedKeys this[GroupNeed need] => _lists[(int)need];

    public void Add(FailingCall call)
    {
        call = call with { Name = KeyRelation.Shortened(call.Name) };
        if (_failing.Contains(call)) return;
        if (_failing.Count == MaxFailing)
        {
            this[GroupNeed.Required].NoteUnlisted(call.Name);
            return;
        }

        _failing.Add(call);
        _failingChangeCount++;
    }

    /// <summary>Forgets a command, function or SHA-1, or with null all calls. Returns whether anything was listed for it.</summary>
    public bool Forget(string? name)
    {
        long before = ChangeCount;
        _failingChangeCount += _failing.RemoveAll(call => name is null || call.Name == name);
        foreach (RelatedKeys list in _lists) list.Forget(name);
        Costs.Forget(name);
        return ChangeCount != before;
    }

    public IEnumerable<string> Encode() => _failing
        .Select(static call => $"failing {Escaped(call.Kind)} {Escaped(call.Name)} {Escaped(call.Command)}")
        .Concat(Costs.Encode().Select(static line => $"cost {line}"))
        .Concat(Needs.SelectMany(need => this[need].Encode(MaxTextOfList).Select(line => $"{NameOf(need)} {line}")));

    /// <summary>Adds what <see cref="Encode"/> has written.</summary>
    public void Merge(IEnumerable<string> lines)
    {
        foreach (string[] words in lines.Select(static line => line.Split(' ')))
        {
            if (words is ["failing", var kind, var name, var command])
                Add(new FailingCall(Unescaped(kind), Unescaped(name), Unescaped(command)));
            if (words[0] == "cost") Costs.Merge(words[1..]);
            foreach (GroupNeed need in Needs.Where(need => NameOf(need) == words[0])) this[need].Merge(words[1..]);
        }
    }

    internal static string NameOf(GroupNeed need) => need.ToString().ToLowerInvariant();

    internal static string Escaped(string name) => KeyGroup.Escape(Encoding.Latin1.GetBytes(name));

    internal static string Unescaped(string text) => Encoding.Latin1.GetString(KeyGroup.Unescape(text) ?? []);
}
