using System.Collections.Generic;
using System.Linq;

namespace Hexad.Control;

/// <summary>An unfinished operation as INFO shows it. Any user may read that, so it has no arguments or errors.</summary>
public sealed record OperationNote(string Title, string State)
{
    /// <summary>The manager's machine notes here what the nodes cannot know: work in other regions, and in its own directory.</summary>
    public const string Entry = "operation-notes";

    public bool NeedsOperator => Codes.Parse<OperationState>(State) is not (OperationState.Running or OperationState.Cancelling);

    public static IEnumerable<OperationNote> Of(IEnumerable<Operation> operations, long unixMs) =>
        OperationStatus.Of(operations, unixMs).Select(static it => new OperationNote(it.Operation.Title.ReplaceLineEndings(" "), it.State));

    public static IEnumerable<OperationNote> Parse(string? text) =>
        from line in text?.Split('\n') ?? []
        let words = line.Split(' ', 2)
        where words.Length == 2
        select new OperationNote(words[1], words[0]);

    /// <summary>Null if there are none.</summary>
    public static string? Encode(IEnumerable<OperationNote> notes) =>
        string.Join('\n', notes.Select(static it => $"{it.State} {it.Title}")) is [_, ..] text ? text : null;

    public override string ToString() => $"{Title} ({State})";
}
