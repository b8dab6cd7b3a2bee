using Hexad.Commands;
using Hexad.Serving;

namespace Hexad.OneServer;

/// <summary>What a command without keys means for the other calls of its transaction, where its traits do not tell.</summary>
internal enum ExecRole : byte
{
    None,
    Auth,
    Hello,
    NoTouch,
    Durability,
    ImportSource,
    Caching,
    DescribesClient,
    ListsClients,
    SetsUser,
    LoadsScript,
    FlushesScripts,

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
        Add(ExecRole.DescribesClient, "client|setname", "client|setinfo");
        Add(ExecRole.ListsClients, "client|list");
        Add(ExecRole.SetsUser, "acl|setuser");
        Add(ExecRole.LoadsScript, "script|load");
        Add(ExecRole.FlushesScripts, "script|flush");
        Add(ExecRole.ShowsNode, "config|get", "acl|getuser", "acl|list", "acl|users", "acl|dryrun", "script|exists", "script|show",
            "function|stats", "latency|histogram");

        void Add(ExecRole role, params string[] names)
        {
            foreach (string name in names) _byId[commands.FindFull(ClientCall.Word(name))!.Id] = role;
        }
    }

    public ExecRole Of(CommandRow row) => _byId[row.Id];
}
