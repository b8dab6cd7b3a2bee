using Hexad.Commands;
using Hexad.Serving;

namespace Hexad.OneServer;

/// <summary>What a command means for the other calls of its transaction, where its traits do not tell.</summary>
internal enum ExecRole : byte
{
    None,
    Auth,
    Hello,
    NoTouch,
    Durability,
    ImportSource,
    Caching,
    NamesClient,
    DescribesClient,
    ListsClients,
    SetsUser,
    LoadsScript,
    FlushesScripts,
    DeletesUsers,
    Subscribes,
    Unsubscribes,
    SubscribesToPatterns,
    UnsubscribesFromPatterns,
    ListsChannels,
    CountsSubscribers,
    CountsPatterns,
    DropsIndex,
    DeletesDocuments,

    /// <summary>It has keys, and does the same after CLIENT NO-TOUCH.</summary>
    IgnoresNoTouch,

    /// <summary>It only reads options, users, scripts or statistics of its node.</summary>
    ShowsNode,
}

/// <summary>The role of each command.</summary>
internal sealed class ExecRoles
{
    private readonly ExecRole[] _byId;

    public ExecRoles(CommandSet commands)
    {
        _byId = new ExecRole[commands.Count];
        Add(ExecRole.Auth, "auth");
        Add(ExecRole.Hello, "hello");
        Add(ExecRole.NoTouch, "client|no-touch");
        Add(ExecRole.Durability, "client|durability");
        Add(ExecRole.ImportSource, "client|import-source");
        Add(ExecRole.Caching, "client|caching");
        Add(ExecRole.NamesClient, "client|setname");
        Add(ExecRole.DescribesClient, "client|setinfo");
        Add(ExecRole.ListsClients, "client|list");
        Add(ExecRole.SetsUser, "acl|setuser");
        Add(ExecRole.LoadsScript, "script|load");
        Add(ExecRole.FlushesScripts, "script|flush");
        Add(ExecRole.DeletesUsers, "acl|deluser");
        Add(ExecRole.Subscribes, "subscribe", "ssubscribe");
        Add(ExecRole.Unsubscribes, "unsubscribe", "sunsubscribe");
        Add(ExecRole.SubscribesToPatterns, "psubscribe");
        Add(ExecRole.UnsubscribesFromPatterns, "punsubscribe");
        Add(ExecRole.ListsChannels, "pubsub|channels", "pubsub|shardchannels");
        Add(ExecRole.CountsSubscribers, "pubsub|numsub", "pubsub|shardnumsub");
        Add(ExecRole.CountsPatterns, "pubsub|numpat");
        Add(ExecRole.DropsIndex, "ft.dropindex");
        Add(ExecRole.DeletesDocuments, "ft.drop", "ft.del");
        Add(ExecRole.IgnoresNoTouch, "del", "unlink", "exists", "type", "touch", "ttl", "pttl", "expiretime", "pexpiretime",
            "object|encoding", "object|freq", "object|idletime", "object|refcount", "publish", "spublish");
        Add(ExecRole.ShowsNode, "config|get", "acl|getuser", "acl|list", "acl|users", "acl|dryrun", "script|exists", "script|show",
            "function|stats", "latency|histogram");

        void Add(ExecRole role, params string[] names)
        {
            foreach (string name in names) _byId[commands.FindFull(ClientCall.Word(name))!.Id] = role;
        }
    }

    public ExecRole Of(CommandRow row) => _byId[row.Id];
}
