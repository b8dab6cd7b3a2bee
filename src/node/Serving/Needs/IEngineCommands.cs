using Hexad.Commands;

namespace Hexad.Serving;

/// <summary>Runs the commands that take a session and modules.</summary>
public interface IEngineCommands
{
    /// <summary>Calls the method of a row with the modules that it lists.</summary>
    void Run(CommandRow row, ref CommandContext call, Session session);
}
