using System;
using Hexad.Client;

namespace Hexad.Cli;

/// <summary>Returns the help for commands: that of the server, or the built-in one if the server has none or cannot be reached.</summary>
/// <param name="builtIn">Returns the built-in help, as the reply to COMMAND DOCS.</param>
public sealed class HelpSource(Func<byte[]> builtIn)
{
    /// <summary>A source without built-in help.</summary>
    public static HelpSource None { get; } = new(static () => []);

    /// <summary>The commands of Hexad.</summary>
    public CommandHelp BuiltIn => field ??= ReadBuiltIn();

    /// <summary>Returns the help for the commands of the server to which a session is connected.</summary>
    public CommandHelp Ask(CliSession session)
    {
        try
        {
            if (session.Connection is { } connection) return CommandHelp.Ask(connection, ReadBuiltIn);
        }
        catch (ConnectionException)
        {
            // The next command reports that the connection has failed.
        }

        return ReadBuiltIn();
    }

    private CommandHelp ReadBuiltIn()
    {
        var reader = new ReplyReader();
        reader.Append(builtIn());
        return reader.TryRead(out Reply docs) ? CommandHelp.FromDocs(docs) : CommandHelp.Empty;
    }
}
