using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Hexad.Control;

namespace Hexad.ClusterTool;

/// <summary>The readers of a sealed side. Its log of changes ends when it becomes the standby, so they have to finish first.</summary>
internal sealed class LastReaders(Side side, ClusterRequest request, ClusterLog log)
{
    // A blocked reader asks again after ten seconds at the latest.
    private const int SilentMs = 15_000, LookEveryMs = 200;

    /// <summary>Waits while a reader that is alive lacks changes. False after an error, which is printed.</summary>
    public bool Await()
    {
        for (long start = Ambient.Timestamp; side.Changes() is { } changes; Ambient.Sleep(LookEveryMs))
        {
            InfoFields[] behind = [.. Behind(new InfoFields(changes))];
            bool isAlive = behind.Any(static reader => reader.Number("idle_ms") < SilentMs);
            if (isAlive && Ambient.Elapsed(start).TotalSeconds < request.PatienceSeconds) continue;
            if (behind.Length == 0) return true;
            string names = string.Join(", ", behind.Select(static reader => reader["name"]));
            log.Warn($"[WARNING] These readers have not read the last changes of {side}, and will get an error: {names}.");
            return true;
        }

        return false;
    }

    private IEnumerable<InfoFields> Behind(InfoFields changes)
    {
        for (int i = 0; changes[$"changes_reader{i}"] is { } line; i++)
        {
            var reader = new InfoFields(line.Replace(',', '\n').Replace('=', ':'));
            // Another standby needs a new copy in any case.
            if (reader["kind"] != "standby" && side.Stream(changes["changes_stream"]!).Between($"({reader["position"]}", "+", 1).Any())
                yield return reader;
        }
    }
}
