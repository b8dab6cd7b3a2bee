using System;
using System.IO;
using System.Text;

namespace Hexad.Commands.Tests;

/// <summary>
/// What a real server replied to a list of commands: a line for each, reply and words separated by tabs, other bytes escaped.
/// </summary>
internal static class RecordedReplies
{
    /// <summary>Runs the commands of a file and returns what differs.</summary>
    public static string Compare(TestClient client, string file)
    {
        var different = new StringBuilder();
        foreach (string line in File.ReadLines(Path.Combine(AppContext.BaseDirectory, "data", file)))
        {
            string[] fields = Array.ConvertAll(line.Split('\t'), Plain);
            string reply = client.Call(fields[1..]);
            // HELLO names its server.
            if (fields[1] != "hello" && reply != fields[0])
                different.Append($"{string.Join(' ', fields[1..])}\n  real: {fields[0]}  ours: {reply}\n");
        }

        return different.ToString();
    }

    private static string Plain(string escaped)
    {
        var text = new StringBuilder();
        for (int i = 0; i < escaped.Length; i++)
        {
            if (escaped[i] != '\\')
            {
                text.Append(escaped[i]);
                continue;
            }

            char next = escaped[++i];
            text.Append(next switch
            {
                'n' => '\n',
                'r' => '\r',
                't' => '\t',
                'x' => (char)Convert.ToByte(escaped.Substring((i += 2) - 1, 2), 16),
                _ => next,
            });
        }

        return text.ToString();
    }
}
