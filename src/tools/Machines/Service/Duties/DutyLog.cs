using System;
using System.IO;
using System.Text;

using Hexad.Client;

namespace Hexad.Machines;

/// <summary>Writes whole lines to the service's output, each with the time and the name of a duty.</summary>
internal sealed class DutyLog(string name, ToolConsole output) : MemoryStream
{
    public override void Flush()
    {
        lock (output)
        {
            string[] lines = Encoding.UTF8.GetString(ToArray()).Split('\n');
            SetLength(0);
            Write(Encoding.UTF8.GetBytes(lines[^1]));
            foreach (string line in lines.AsSpan(..^1))
            {
                // The tools that can also run alone print the time themselves.
                bool hasTime = line.Split(' ', 2) is [{ Length: > 20 } first, _] && TimeText.UnixMsOf(first) is not null;
                output.WriteLine($"{TimeText.Of(Ambient.UnixMs)} {name}: {(hasTime ? line.Split(' ', 2)[1] : line)}");
            }

            output.Flush();
        }
    }
}
