using Hexad.Commands;
using Hexad.Serving;

namespace Hexad.OneServer;

/// <summary>What a command means for the other calls of its transaction, where its traits do not show that.</summary>
internal enum ExecRole : byte
{
    None,
    Auth,
    Hello,
    SetsUser,
    DeletesUsers,
    LoadsUsers,
    LoadsScript,
    FlushesScripts,
    ShowsScripts,
    Caching,
    Tracking,
    Subscribes,
    Unsubscribes,
    CountsSubscribers,
    DropsIndex,
    DeletesDocuments,

    /// <summary>It changes nothing but <see cref="CallSettings"/>.</summary>
    Setting,

    /// <summary>It only reads options, users or statistics of its node.</summary>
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
        Add(ExecRole.SetsUser, "acl|setuser");
        Add(ExecRole.DeletesUsers, "acl|deluser");
        Add(ExecRole.LoadsUsers, "acl|load");
        Add(ExecRole.LoadsScript, "script|load");
        Add(ExecRole.FlushesScripts, "script|flush");
        Add(ExecRole.ShowsScripts, "script|exists", "script|show");
        Add(ExecRole.Caching, "client|caching");
        Add(ExecRole.Tracking, "client|tracking", "client|trackinginfo", "client|getredir");
        Add(ExecRole.Subscribes, "subscribe");
        Add(ExecRole.Unsubscribes, "unsubscribe");
        Add(ExecRole.CountsSubscribers, "pubsub|numsub");
        Add(ExecRole.DropsIndex, "ft.dropindex");
        Add(ExecRole.DeletesDocuments, "ft.drop", "ft.del");
        Add(ExecRole.Setting, "select", "client|no-touch", "client|durability", "client|import-source", "client|setname", "client|setinfo");
        Add(ExecRole.ShowsNode, "config|get", "acl|getuser", "acl|list", "acl|users", "acl|dryrun", "function|stats", "latency|histogram");

        void Add(ExecRole role, params string[] names)
        {
            foreach (string name in names) _byId[commands.FindFull(ClientCall.Word(name))!.Id] = role;
        }
    }

    public ExecRole Of(CommandRow row) => _byId[row.Id];
}
