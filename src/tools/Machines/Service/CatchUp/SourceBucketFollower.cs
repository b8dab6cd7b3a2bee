using System.Linq;
using Hexad.Bucket;
using Hexad.Client;

namespace Hexad.Machines;

/// <summary>Keeps the <see cref="SourceBucket"/> of a standby current. It cannot ask for that when its source is lost.</summary>
internal sealed class SourceBucketFollower(MachineDirectory machine)
{
    // A profile shows a new key at once, but no new login.
    private const int RepeatMs = 60_000;

    private (string?, string?) _known;
    private long _repeatAtMs;

    /// <summary>Returns whether it has stored new secrets.</summary>
    public bool Follow(NodeSession node, RegionView source)
    {
        RegionProfile profile = source.Profile;
        if (profile.BackupPlace is not { } place || !S3Store.IsAddress(place)) return false;
        if (_known == (place, profile.BackupKeyId) && Ambient.NowMs < _repeatAtMs) return false;
        var exchange = new LedgerExchange(machine);
        Endpoint[] services = [.. source.Region.Services.Where(service => service.Host == source.Node.Host)];
        if (exchange.Spread(services).Find(static it => it.State == ContactState.Reached) is not { } contact) return false;
        var secrets = SourceBucket.ToStore(machine, exchange.Call(contact.Service, TheftRequests.Bucket));
        if (secrets.Count > 0) SecretChange.ForRegion(machine, node).Store(secrets);
        (_known, _repeatAtMs) = ((place, profile.BackupKeyId), Ambient.NowMs + RepeatMs);
        return secrets.Count > 0;
    }
}
