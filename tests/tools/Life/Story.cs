using System.Collections.Generic;
using System.IO;
using System.Text;
using System.Threading;

namespace Hexad.Life;

/// <summary>What has happened in a life, and what was wrong.</summary>
internal sealed class Story(TextWriter? live)
{
    private readonly Lock _lock = new();
    private readonly StringBuilder _text = new();
    private string _episode = "Create";

    /// <summary>Each as <c>Operation + Fault: Rule: text</c>.</summary>
    public List<string> Violations { get; } = [];

    public int Episodes { get; private set; }

    public long LastMs { get; private set; }

    public void Begin(Episode episode)
    {
        (_episode, Episodes) = ($"{episode}", episode.Number);
        Tell(LastMs, $"=== episode {episode.Number}: {episode}");
    }

    public void Tell(long atMs, string text)
    {
        string line = $"{atMs / 1000.0,8:F3} {text.TrimEnd().ReplaceLineEndings("\n           ")}";
        lock (_lock)
        {
            LastMs = atMs;
            _text.AppendLine(line);
            live?.WriteLine(line);
        }
    }

    public void Report(ViolationException violation)
    {
        Violations.Add($"{_episode}: {violation.Message}");
        Tell(LastMs, $"VIOLATION {violation.Message}");
    }

    public override string ToString() => _text.ToString();
}
