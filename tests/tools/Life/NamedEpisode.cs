using System;
using System.Collections.Generic;
using System.Linq;

namespace Hexad.Life;

/// <summary>An episode of <c>--play</c>: <c>[NUMBER:]OPERATION[+FAULT]...</c>. Without a number, it follows the previous one.</summary>
internal sealed record NamedEpisode(int Number, string Operation, string[] Faults)
{
    /// <exception cref="FormatException">A number is wrong.</exception>
    public static NamedEpisode[] ParseAll(string[] texts)
    {
        List<NamedEpisode> episodes = [];
        foreach (string text in texts)
        {
            int previous = episodes.LastOrDefault()?.Number ?? 0, number = previous + 1;
            string[] fields = text.Split(':', 2), names = fields[^1].Split('+');
            if (fields.Length == 2 && (!int.TryParse(fields[0], out number) || number <= previous))
                throw new FormatException($"{text} needs a number above {previous}.");
            episodes.Add(new NamedEpisode(number, names[0], [.. names.Skip(1).Distinct()]));
        }

        return [.. episodes];
    }

    public static string TextOf(PlannedEpisode[] episodes) => string.Join(',',
        episodes.Select(static episode => $"{episode.Number}:{string.Join('+', episode.Names)}").DefaultIfEmpty("none"));

    public PlannedEpisode Plan(ulong lifeSeed, LifeKind kind) =>
        PlannedEpisode.Of(lifeSeed, Number, kind.OperationNamed(Operation), Faults.Select(kind.FaultNamed));
}
