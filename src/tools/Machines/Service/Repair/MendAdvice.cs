using Hexad.Control;

namespace Hexad.Machines;

/// <summary>The commands that let an operator go on with a damaged node.</summary>
internal static class MendAdvice
{
    public static string FlagOf(Mending mending) => $"--{Codes.Of(mending)}";

    /// <summary>The command that lets a shard go on with a mended node.</summary>
    public static AdvisedCommand RecoveryFrom(string node, CommandText commands) =>
        commands.ForMachine(MachineVerbs.Recover, AdvisedFlags.RecoverFrom, node).If(Precondition.Chosen);
}
