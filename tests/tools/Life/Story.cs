using System.Collections.Generic;
using System.IO;
using System.Text;
using System.Threading;

namespace Hexad.Life;

/// <summary>A broken rule, and its episode, which is null for the creation.</summary>
internal sealed record Violation(PlannedEpisode? Episode, Rule Rule, string Message)
{
    /// <summary>Two violations of the same kind have probably found the same bug.</summary>
    public (Rule, Operation?) Kind => (Rule, Episode?.Operation);

    public override string ToString() => $"{(Episode is null ? "Create" : $"episode {Episode.Number}, {Episode}")}: {Message}";
}

/// <summary>What has happened in a life, and what was wrong.</summary>
internal sealed class Story(TextWriter? live, Costs costs)
{
    private readonly Lock _lock = new();
    private readonly StringBuilder _text = new();
    private PlannedEpisode? _episode;

    /// <summary>Without the known faults, which are only counted.</summary>
    public List<Violation> Violations { get; } = [];

    /// <summary>How often each operation, fault, event and known fault was reached.</summary>
    public Dictionary<object, long> Counts { get; } = [];

    public Costs Costs => costs;

    public int Episodes { get; private set; }

    public long LastMs { get; private set; }

    public void Begin(PlannedEpisode episode)
    {
        (_episode, Episodes) = (episode, Episodes + 1);
        Tell(LastMs, $"=== episode {episode.Number}: {episode}");
    }

    public void Count(object reached)
    {
        lock (_lock) Counts[reached] = Counts.GetValueOrDefault(reached) + 1;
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
        if (violation.Known != KnownFault.None)
        {
            Count(violation.Known);
            Tell(LastMs, $"KNOWN FAULT {violation.Known}: {violation.Message}");
            return;
        }

        lock (_lock) Violations.Add(new Violation(_episode, violation.Rule, violation.Message));
        Tell(LastMs, $"VIOLATION {violation.Message}");
    }

    public override string ToString() => _text.ToString();
}
