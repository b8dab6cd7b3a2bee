using System;
using System.IO;
using System.Text;
using System.Text.RegularExpressions;

namespace Hexad.Life;

/// <summary>Passes the output of a verb or a service on, and reports each line that advises the cluster tool.</summary>
internal sealed partial class VerbOutput(Stream output, Action<string> report) : MemoryStream
{
    private string _openLine = "";

    public override void Write(byte[] buffer, int offset, int count) => Write(buffer.AsSpan(offset, count));

    public override void WriteByte(byte value) => Write([value]);

    public override void Write(ReadOnlySpan<byte> buffer)
    {
        string[] lines = (_openLine + Encoding.Latin1.GetString(buffer)).Split('\n');
        _openLine = lines[^1];
        if (Array.Find(lines, ClusterTool().IsMatch) is { } advice) report(advice);
        output.Write(buffer);
    }

    public override void Flush() => output.Flush();

    [GeneratedRegex(@"(?<!redis-cli )--cluster\b|hexad trib ")]
    private static partial Regex ClusterTool();
}
