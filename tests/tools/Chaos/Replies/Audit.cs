using System.Collections.Generic;
using System.Linq;
using Hexad.Chaos.Replies.Deployments;
using Hexad.Client;
using Hexad.Processes;

namespace Hexad.Chaos.Replies;

/// <summary>Compares all copies of the data with the model, while no client runs.</summary>
internal sealed class Audit(Deployment deployment, Dictionary<KeySet, Contents[]> model, Tally tally)
{
    private readonly HashSet<Endpoint> _disconnected = [];

    /// <summary>Where the model allows several contents, each later check allows only the one that this one has found.</summary>
    /// <exception cref="ViolationException">A primary differs from the model.</exception>
    /// <exception cref="System.TimeoutException">A replica stays different from its primary.</exception>
    public void Check(string when)
    {
        Dictionary<Endpoint, Endpoint?> primaryOf = deployment.Nodes.ToDictionary(static node => node, deployment.PrimaryOf);
        Dictionary<Endpoint, Dictionary<string, string>> primaries =
            deployment.Nodes.Where(node => primaryOf[node] is null).ToDictionary(static node => node, Read);
        Dictionary<string, string> all = [];
        foreach ((string key, string value) in primaries.Values.SelectMany(static data => data))
            if (!all.TryAdd(key, value)) throw new ViolationException($"{when}, two primaries have {key}");
        CompareWithModel(all, when);
        foreach ((Endpoint replica, Endpoint? primary) in primaryOf)
        {
            if (primary is null) continue;
            string[] different = [];
            Patience.Until(() => TryRead(replica) is { } copy && (different = Differences(copy, primaries[primary])).Length == 0,
                $"{replica} has the data of {primary} {when}", explanation: () => string.Join(' ', different.Take(20)));
            tally.Add(Kind.KeysCompared, primaries[primary].Count);
        }
    }

    private static string[] Differences(Dictionary<string, string> one, Dictionary<string, string> other) =>
        [.. one.Keys.Union(other.Keys).Where(key => one.GetValueOrDefault(key) != other.GetValueOrDefault(key))];

    private void CompareWithModel(Dictionary<string, string> all, string when)
    {
        foreach (KeySet keys in model.Keys.ToArray())
        {
            string?[] found = [.. keys.All.Select(all.GetValueOrDefault)];
            Contents? match = model[keys].FirstOrDefault(contents => StoredAs(contents).SequenceEqual(found));
            if (match is null)
            {
                (string key, string? actual, string? expected) =
                    keys.All.Zip(found, StoredAs(model[keys][0])).First(static row => row.Second != row.Third);
                throw new ViolationException(
                    $"{when}, {key} is {Frames.Print(actual ?? "absent")} instead of {Frames.Print(expected ?? "absent")}");
            }

            model[keys] = [match];
        }

        if (all.Keys.Except(model.Keys.SelectMany(static keys => keys.All)).FirstOrDefault() is { } stray)
            throw new ViolationException($"{when}, there is a key that no client has written: {Frames.Print(stray)}");
        tally.Add(Kind.KeysCompared, all.Count);
    }

    private static IEnumerable<string?> StoredAs(Contents contents) =>
        KeySet.RepliesFor(contents).Select(static reply => KeySet.IsAbsent(reply) ? null : reply);

    // A former primary of a single shard disconnects its clients once more, a second after the others have stopped naming it.
    private Dictionary<string, string>? TryRead(Endpoint replica)
    {
        try
        {
            return Read(replica);
        }
        catch (BrokenLinkException) when (_disconnected.Add(replica))
        {
            return null;
        }
    }

    private Dictionary<string, string> Read(Endpoint node)
    {
        using Link link = deployment.OpenAsAdministrator(node);
        if (deployment.IsSharded) Deployment.Require(link, "READONLY");
        return Deployment.Require(link, "KEYS", "*").Elements.ToDictionary(static key => key.Text, key =>
        {
            link.Send(Frames.Bulks(KeySet.ReadOf(key.Text)));
            return link.Read();
        });
    }
}
