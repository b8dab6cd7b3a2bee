using Hexad.Commands;
using Hexad.Persistence.Rdb;
using Hexad.Replication;
using Hexad.Storage;

namespace Hexad.Replicating;

/// <summary>
/// Whose JSON writes the primary's stream has. Each handshake asks, since a partial resynchronization can continue a history on another
/// kind of server. If the primary does not say it, its last snapshot does.
/// </summary>
internal sealed class PrimarySoftware
{
    private const int RedisJsonOfHexad = 8_08_00;

    private bool _isNamed;
    private bool _takesVersion;

    public JsonSource Json { get; private set; }

    /// <summary>A handshake has succeeded. Returns a warning for the log, or null.</summary>
    public string? Introduced(Handshake handshake, bool hasSnapshot)
    {
        // Hexad calls itself Redis and lists its modules, but no Redis takes the version of a replica.
        (ServerIdentity identity, _takesVersion) = (handshake.Identity, handshake.TakesVersion);
        _isNamed = handshake.IsOfMember || identity.Server is not null;
        int? redisJson = identity.VersionOf("ReJSON");
        if (handshake.IsOfMember || (_takesVersion && identity.Server == "redis" && redisJson >= RedisJsonOfHexad)) Json = default;
        else if (redisJson is { } version) Json = new(JsonModule.RedisJson, version);
        else if (identity.Server == "valkey" || identity.VersionOf("json") is not null) Json = JsonSource.Valkey;
        else if (_isNamed) Json = _takesVersion ? default : JsonSource.OfRedis(identity.Version);
        return _isNamed || hasSnapshot ? null : $"The master has refused HELLO, so its JSON writes are taken for those of {Json.Name}.";
    }

    public void SnapshotLoaded(RdbFacts facts)
    {
        if (!_isNamed) Json = _takesVersion && !facts.IsOfValkey ? default : ForeignWrites.SourceOf(facts);
    }
}
