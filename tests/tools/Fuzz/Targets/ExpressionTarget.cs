using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Commands;

namespace Hexad.Fuzz.Targets;

/// <summary>
/// Regular expressions of ARGREP, each followed by texts on further lines. What a matcher remembers of earlier texts changes no result.
/// </summary>
internal sealed class ExpressionTarget : FuzzTarget
{
    private const int MaxPatternBytes = 2048, MaxTextBytes = 256, MaxSteps = 2000, MaxTexts = 8;

    public override string Name => "expression";

    public override void Run(ReadOnlySpan<byte> bytes)
    {
        byte[][] lines = [.. Encoding.Latin1.GetString(bytes).Split('\n').Take(1 + MaxTexts).Select(Encoding.Latin1.GetBytes)];
        ReadOnlySpan<byte> pattern = lines[0].AsSpan(0, Math.Min(lines[0].Length, MaxPatternBytes));
        bool ignoresCase = bytes.Length % 2 == 0;
        int steps = MaxSteps;
        string? fault = ExpressionCompiler.Compile(pattern, ignoresCase, ref steps, out Automaton? matcher);
        Must(fault is null != matcher is null, "a pattern has both a fault and a matcher, or neither");
        for (int i = 1; matcher is not null && i < lines.Length; i++)
        {
            ReadOnlySpan<byte> text = lines[i].AsSpan(0, Math.Min(lines[i].Length, MaxTextBytes));
            steps = MaxSteps;
            ExpressionCompiler.Compile(pattern, ignoresCase, ref steps, out Automaton? fresh);
            Must(matcher.Finds(text) == fresh!.Finds(text), "a result depends on earlier texts");
        }
    }

    protected override IEnumerable<byte[]> OwnSeeds() => ((string[])
    [
        "^(a|bc)*d{2,3}$\nabcdd\nd", "[^a-c[:digit:]-]+\\.\\w?\nx.y\n1.", "(?i:A\\x41\\x{41})\\b\\<b\\>|\\Q*\\E+(?#c)\naaa b\n**",
        "(a*)*(?n).\\S\\D\\B\\1\naaaa",
    ]).Select(Encoding.Latin1.GetBytes);
}
