// MODULE: Hexad loads no modules. Clients ask for the list to find out which commands there are, and configurations disable the command.
using Hexad.Commands;
using Hexad.Serving;
using Hexad.Serving.Seam;

namespace Hexad.Engine;

[Command("MODULE", arity: -2, Flags.None, Group.Server, since: "4.0.0",
    Summary = "Contains the subcommands for modules, which Hexad does not support.", Complexity = "Depends on the subcommand.")]
internal static class ModuleCommands
{
    private const Flags Changes = Flags.Admin | Flags.NoScript | Flags.NoAsyncLoading | Flags.Protected;

    [Command("MODULE|LIST", arity: 2, Flags.Admin | Flags.NoScript, Group.Server, since: "4.0.0",
        Tips = "nondeterministic_output_order",
        Summary = "Returns the modules of Redis whose data types are built in.", Complexity = "O(1)")]
    internal static void List(ref CommandContext call, Session session) => ModuleList.Write(call.Reply);

    [Command("MODULE|LOAD", arity: -3, Changes, Group.Server, since: "4.0.0", syntax: "path [arg+]",
        Summary = "Returns an error, because Hexad cannot load modules.", Complexity = "O(1)")]
    internal static void Load(ref CommandContext call, Session session, NodeState node) => RefuseLoad(ref call, node);

    [Command("MODULE|LOADEX", arity: -3, Changes, Group.Server, since: "7.0.0",
        syntax: "path [CONFIG configs:{name value}++] [ARGS args+]",
        Summary = "Returns an error, because Hexad cannot load modules.", Complexity = "O(1)")]
    internal static void LoadWithOptions(ref CommandContext call, Session session, NodeState node) => RefuseLoad(ref call, node);

    [Command("MODULE|UNLOAD", arity: 3, Changes, Group.Server, since: "4.0.0", syntax: "name",
        Summary = "Returns an error, because no module is loaded.", Complexity = "O(1)")]
    internal static void Unload(ref CommandContext call, Session session) =>
        call.Reply.Error("ERR Error unloading module: no such module with that name"u8);

    [Command("MODULE|HELP", arity: 2, Flags.Loading | Flags.Stale, Group.Server, since: "5.0.0",
        Summary = "Lists the subcommands of MODULE.", Complexity = "O(1)")]
    internal static void Help(ref CommandContext call, Session session) => HelpText.Write(call.Reply, "MODULE",
    [
        "LIST",
        "    Return the modules of Redis whose data types are built in. Hexad loads no modules, so LOAD, LOADEX and UNLOAD fail.",
    ]);

    private static void RefuseLoad(ref CommandContext call, NodeState node)
    {
        node.Host.Log(LogLevel.Warning, "MODULE LOAD has failed: Hexad does not support modules.");
        call.Reply.Error("ERR Error loading the extension. Please check the server logs."u8);
    }
}
