using System.Linq;

namespace Hexad.Traffic.Comparing;

/// <summary>One command, or a transaction from MULTI to EXEC.</summary>
internal sealed record Request(params string[][] Commands)
{
    private const int PrintedLength = 40;

    public static Request Of(string line) => new([line.Split(' ')]);

    public override string ToString() => string.Join("; ", Commands.Select(static command =>
        string.Join(' ', command.Select(static argument => argument.Length <= PrintedLength ? argument : "…"))));
}
