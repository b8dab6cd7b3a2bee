using System.Collections.Generic;
using Hexad.Cluster;
using Hexad.Commands;
using Hexad.CrossShard;
using Hexad.Scripting;
using Hexad.Serving;
using Hexad.Wire.Resp;

namespace Hexad.OneServer;

/// <summary>
/// After EVAL, a client may call EVALSHA with keys of any shard, also of a new one. So its node keeps the script too, and sends the source
/// with the first call for each other node.
/// </summary>
internal sealed class KnownScripts(ServingModule serving, Scripts scripts, CrossShardModule crossShard)
{
    private const int MaxSent = 16 * 1024;

    private readonly HashSet<(ScriptId, ClusterNode)> _sent = [];

    /// <summary>An EVAL that is to run instead of a call, or null. Without an owner, the source is always sent.</summary>
    public TransactionCall? WithSource(Session client, CommandRow row, in Arguments call, ClusterNode? owner)
    {
        if (row.Has(Traits.NamesFunction)) return null;
        if (!row.Has(Traits.NamesScript))
        {
            // If it does not compile, the owner says so.
            if (scripts.Load(call[1], isLoaded: false, out Script? loaded) is null) scripts.Cache.Use(loaded!);
            return null;
        }

        if (!ScriptId.TryParse(call[1], out ScriptId id) || scripts.Cache.Find(id) is not { } script) return null;
        scripts.Cache.Use(script);
        CommandRow eval = serving.State.Commands[(row.Flags & Flags.ReadOnly) != 0 ? "eval_ro"u8 : "eval"u8];
        // A node before 0.5.0 asks for the user's right to this EVAL.
        if (client.User is { IsUnrestricted: false } && !crossShard.HasKeyLocks && !serving.AccessControl.Allows(client, eval, call))
            return null;
        if (_sent.Count == MaxSent) Forget();
        if (owner is not null && !_sent.Add((id, owner))) return null;
        var copy = new ClientCall(eval, call, client.Db.Index, client.Resp3, client.Db.KeySlots);
        byte[][] words = copy.Words;
        words[1] = script.Source;
        return serving.Dispatcher.Names.Top(words[0]) == eval ? TransactionCall.Of(copy.Whole.Slot, copy.Database, words) : null;
    }

    /// <summary>A node lacks a script, so it may have lost all.</summary>
    public void Forget() => _sent.Clear();
}
