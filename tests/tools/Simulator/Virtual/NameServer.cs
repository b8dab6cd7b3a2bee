using System.Collections.Generic;

namespace Hexad.Simulator.Virtual;

/// <summary>Host names with the address that each has been given. A cache may keep the former answer for a time.</summary>
public sealed class NameServer(World world)
{
    private readonly Dictionary<string, (string? Address, string? Former, long StaleUntilUs)> _names = [];

    /// <summary>Gives a name an address, or none. Lookups get the present answer for <paramref name="staleMs"/> more.</summary>
    public void Set(string name, string? address, int staleMs = 0) =>
        _names[name] = (address, Resolve(name), world.NowUs + (staleMs * 1000L));

    /// <summary>Null if the name has no address.</summary>
    public string? Resolve(string name) => !_names.TryGetValue(name, out var entry) ? null
        : world.NowUs < entry.StaleUntilUs ? entry.Former : entry.Address;
}
