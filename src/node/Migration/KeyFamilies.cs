using System.Collections.Generic;
using System.Linq;
using Hexad.Commands;
using Hexad.Keyspace;

namespace Hexad.Migration;

/// <summary>
/// The keys of a MIGRATE that are linked with others (<see cref="DataType.LinkedKeys"/>), as a time series is with the destinations of
/// its rules. A write to one can change the others, so all are held. When they leave a sharded cluster's node, they leave together.
/// </summary>
public sealed class KeyFamilies
{
    private readonly List<byte[][]> _families = [];

    public KeyFamilies(CommandServices services, Database database, List<byte[]> named, bool copies)
    {
        var members = new HashSet<byte[]>(KeyMigrations.KeyComparer.Instance);
        foreach (byte[] key in named)
        {
            if (members.Contains(key)) continue;
            if (DataType.Of(database.Peek(key).Type).LinkedKeys(services, database, key) is not { Count: > 0 } linked) continue;
            _families.Add([key, .. linked]);
            members.UnionWith(_families[^1]);
        }

        Held = members.Count == 0 ? named : [.. named, .. _families.SelectMany(static keys => keys).Except(named, members.Comparer)];
        if (copies || !services.Options.IsSharded) _families.Clear();
        Sent = _families.Count == 0 ? named : Held;
    }

    /// <summary>The keys that no command may change meanwhile. The named ones come first.</summary>
    public List<byte[]> Held { get; }

    /// <summary>The keys to send.</summary>
    public List<byte[]> Sent { get; }

    /// <summary>The confirmed keys that may be deleted here: a family stays unless the target has all of it that still exists.</summary>
    public IEnumerable<byte[]> Deletable(Database database, List<byte[]> confirmed)
    {
        if (_families.Count == 0) return confirmed;
        var arrived = new HashSet<byte[]>(confirmed, KeyMigrations.KeyComparer.Instance);
        foreach (byte[][] family in _families)
            if (family.Any(key => !arrived.Contains(key) && database.Peek(key).Found)) arrived.ExceptWith(family);
        return confirmed.Where(arrived.Contains);
    }
}
