// A cut-over that may have closed its source, as the cluster stores it. docs/design/migration.md has the argument.
//
//   none ─▶ Closing ─ the cluster has the last write ─▶ Opening ─ the shards are open, the source's clients sent away ─▶ none
//              │                                           │ the first shard has another run, so no order can open it
//              └─ a failure, or another runner ─▶ Reopening ◀┘
//                                                     └─ the source accepts writes ─▶ none
using System;
using System.Collections.Generic;
using System.Linq;

using Hexad.Client;
using Hexad.Control;

namespace Hexad.Transfer;

public enum CutOverPhase
{
    /// <summary>Members of the source may refuse writes. No shard has been told to open.</summary>
    Closing,

    /// <summary>Shards may accept writes.</summary>
    Opening,

    /// <summary>It is called off, and members of the source may still refuse writes.</summary>
    Reopening,
}

/// <summary>An unfinished cut-over.</summary>
/// <param name="Phase">How far it has come.</param>
/// <param name="Source">The address for which the login was given.</param>
/// <param name="Members">The servers that it may have closed.</param>
public sealed record CutOverRecord(CutOverPhase Phase, Endpoint Source, IReadOnlyList<Endpoint> Members)
{
    /// <summary>Its name in CLUSTER FACTS.</summary>
    public const string Entry = ClusterOperations.CutOverEntry;

    /// <summary>The entry that names the servers which a finished one has left open, until the operator accepts that.</summary>
    public const string OpenServersEntry = "manager-open-servers";

    internal const string NoRunner = "-";

    private static readonly string[] Words = ["closing", "opening", "reopening"];

    /// <summary>The random name of the command that may go on with it.</summary>
    internal string Runner { get; init; } = NoRunner;

    /// <summary>The run of the import that has the last write; 0 before that is known.</summary>
    internal long Run { get; init; }

    // Later releases may append words of the form name=value. Each is kept with the space before it.
    private string UnknownWords { get; init; } = "";

    /// <summary>Null if the text is no record.</summary>
    public static CutOverRecord? Parse(string? text)
    {
        if (text?.Split(' ') is not [var word, var runner, var run, .. var rest] || !Words.Contains(word)) return null;
        string[] unknown = [.. rest.SkipWhile(static it => !it.Contains('='))];
        rest = rest[..^unknown.Length];
        Endpoint[] addresses = [.. rest.Select(static it => Endpoint.TryParse(it, out Endpoint place) ? place : null).OfType<Endpoint>()];
        if (addresses is not [var source, .. var members] || addresses.Length != rest.Length) return null;
        return new CutOverRecord((CutOverPhase)Array.IndexOf(Words, word), source, members)
        {
            Runner = runner,
            Run = CNumber.Integer(run),
            UnknownWords = string.Join(' ', unknown.Prepend("")),
        };
    }

    public override string ToString() => $"{Words[(int)Phase]} {Runner} {Run} {string.Join(' ', Members.Prepend(Source))}{UnknownWords}";
}
