using System;
using System.Linq;
using Hexad.Client;
using Hexad.Processes;

namespace Hexad.Releases.Tests;

/// <summary>Single commands to a server or its cluster.</summary>
internal static class Calls
{
    private static readonly ConnectOptions Patient = new() { ReplyTimeoutMs = Patience.UsualMs };

    public static Connection Connect(this Endpoint server) => Connection.Open(server, Patient);

    /// <summary>Sends a command over a connection of its own, and follows a redirection.</summary>
    public static Reply Call(this Endpoint server, params string[] arguments)
    {
        using Connection connection = server.Connect();
        Reply reply = connection.Call(arguments);
        if (!reply.IsError || reply.Text.Split(' ') is not [("MOVED" or "ASK") and var kind, _, var address]
            || !Endpoint.TryParse(address, out Endpoint owner))
            return reply;
        using Connection redirected = owner.Connect();
        if (kind == "ASK") redirected.Call("ASKING");
        return redirected.Call(arguments);
    }

    /// <summary>Sends a command that must succeed.</summary>
    public static Reply Require(this Endpoint server, params string[] arguments)
    {
        Reply reply = server.Call(arguments);
        return reply.IsError ? throw new InvalidOperationException($"{string.Join(' ', arguments)}: {reply.Text}") : reply;
    }

    public static bool Has(this Endpoint server, string command) => !server.Require("COMMAND", "INFO", command).Elements[0].IsNull;

    /// <summary>Waits until the reply to a command, such as INFO, has this line.</summary>
    public static void AwaitLine(this Endpoint server, string line, params string[] command) =>
        Patience.Until(() => server.Call(command).Text.Split("\r\n").Contains(line), $"{server} reports {line}");
}
