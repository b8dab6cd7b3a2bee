using System;
using System.Collections.Generic;
using System.Linq;

namespace Hexad.Control;

/// <summary>Where a line of output belongs. The values are the characters that mark stored lines.</summary>
public enum OutputChannel
{
    Output = 'o',
    Error = 'e',

    /// <summary>Figures that the next line replaces on a terminal.</summary>
    Progress = 'p',
}

public readonly record struct OutputLine(OutputChannel Channel, string Text);

/// <summary>The last lines that the work of an operation has printed.</summary>
/// <param name="Start">The number of earlier lines, which are no longer stored.</param>
/// <param name="Lines">The stored ones.</param>
public sealed record OperationOutput(long Start, IReadOnlyList<OutputLine> Lines)
{
    /// <summary>The limit of the lines, as they are escaped in a record.</summary>
    public const int MaxBytes = 24 << 10;

    private const int MaxLineLength = 1000;

    public static OperationOutput Empty { get; } = new(0, []);

    /// <summary>The number of all lines so far.</summary>
    public long End => Start + Lines.Count;

    public static string Shortened(string line) => line.Length > MaxLineLength ? line[..MaxLineLength] + "…" : line;

    public static OperationOutput Parse(long start, string text) => new(start,
        [.. text.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(static it => new OutputLine((OutputChannel)it[0], it[1..]))]);

    public string Encode() => string.Concat(Lines.Select(Encode));

    public OperationOutput Cleared() => new(End, []);

    /// <summary>With one more line, and without the oldest ones that no longer fit.</summary>
    public OperationOutput With(OutputLine line)
    {
        OutputLine[] all = [.. Lines, line with { Text = Shortened(line.Text) }];
        int first = 0;
        for (int bytes = all.Sum(BytesOf); bytes > MaxBytes; first++) bytes -= BytesOf(all[first]);
        return new OperationOutput(Start + first, all[first..]);
    }

    /// <summary>The stored lines that follow the first <paramref name="count"/> of all.</summary>
    public IEnumerable<OutputLine> After(long count) => Lines.Skip((int)Math.Clamp(count - Start, 0, Lines.Count));

    private static string Encode(OutputLine line) => $"{(char)line.Channel}{line.Text}\n";

    private static int BytesOf(OutputLine line) => Uri.EscapeDataString(Encode(line)).Length;
}
