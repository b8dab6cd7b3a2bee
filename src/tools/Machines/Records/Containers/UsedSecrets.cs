using System.Linq;
using Hexad.Client;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>
/// The fingerprints of the mounted secrets that the cluster has used. They tell a new secret from a former one, which may have been
/// stolen, and must not come back with a rollback.
/// </summary>
internal static class UsedSecrets
{
    private const string Entry = ClusterGoal.Prefix + "used-secrets";
    private const int MaxCount = 64;

    public static bool Has(ClusterFacts facts, string fingerprint) =>
        facts.ReadCopy(Entry).TryGetValue(Entry, out string? text) && text.Split(' ').Contains(fingerprint);

    public static void Add(ClusterFacts facts, string fingerprint) =>
        facts.Update(Entry, text => string.Join(' ', (text?.Split(' ') ?? []).Union([fingerprint]).TakeLast(MaxCount)));
}
