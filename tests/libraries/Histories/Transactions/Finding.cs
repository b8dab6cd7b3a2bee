using System.Linq;

namespace Hexad.Histories.Transactions;

/// <summary>The ways in which a history of transactions can be wrong. The first three are wrong after any fault.</summary>
public enum Flaw
{
    /// <summary>A reply is malformed, or an error that the load cannot cause.</summary>
    BadReply,

    /// <summary>A list has a value twice.</summary>
    Duplicate,

    /// <summary>A list has a value that was never appended to it, or whose transaction was refused.</summary>
    Phantom,

    /// <summary>Two replies contradict each other about the order of a list, as after a lost write.</summary>
    Fork,

    /// <summary>A list has changed between two steps of one transaction.</summary>
    Interleaving,

    /// <summary>Each of some transactions must come before the next, and the last before the first.</summary>
    Cycle,

    /// <summary>The balances of a bank do not add up to 0.</summary>
    WrongSum,
}

/// <summary>A flaw, with the few transactions that show it.</summary>
public sealed record Finding(Flaw Kind, string Text, params Transaction[] Witnesses)
{
    public override string ToString() => $"{Kind}: {Text}" + string.Concat(Witnesses.Select(static each => $"\n    {each}"));
}
