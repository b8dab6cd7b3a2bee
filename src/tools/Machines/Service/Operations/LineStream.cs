using System;
using System.IO;
using System.Text;

namespace Hexad.Machines;

/// <summary>Passes on the whole lines that it has whenever it is flushed.</summary>
internal sealed class LineStream(Action<string> take) : MemoryStream
{
    public override void Flush()
    {
        string[] lines = Encoding.UTF8.GetString(ToArray()).Split('\n');
        SetLength(0);
        Write(Encoding.UTF8.GetBytes(lines[^1]));
        Array.ForEach(lines[..^1], take);
    }
}
