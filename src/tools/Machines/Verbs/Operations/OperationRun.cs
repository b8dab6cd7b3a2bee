using System;
using System.Linq;

using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>What SIGINT and SIGTERM do to the operation that a verb watches. It always goes on after SIGHUP or a kill.</summary>
internal enum OnInterrupt
{
    Detach,
    Cancel,
}

/// <summary>A verb's side of an operation: it checks for conflicts, submits the operation, and prints its output until it ends.</summary>
internal sealed class OperationRun(CommandLine line, NodeSession node, ClusterLog log)
{
    public OnInterrupt OnInterrupt { get; init; }

    /// <summary>The work for the case that it runs in this process, if it differs from that in <see cref="OperationWorks"/>.</summary>
    public OperationWork? WorkHere { get; init; }

    /// <summary>An operation that this machine begins and any can take over.</summary>
    /// <param name="kind">Its kind.</param>
    /// <param name="arguments">What follows the verb in the command that resumes it: no secret, and not --yes, --json or --dir.</param>
    public Operation New(OperationKind kind, params string[] arguments) => new(Convert.ToHexStringLower(Ambient.RandomBytes(4)), kind)
    {
        Command = [line.Verb, .. arguments],
        Owner = line.Machine.Settings.Address,
        StartedUnixMs = Ambient.UnixMs,
    };

    /// <summary>The running or failed operation with the same kind and command, or null.</summary>
    public Operation? Find(Operation wanted) => Operation.AllIn(node.KnownEntries(Operation.EntryPrefix))
        .FindLast(stored => !stored.HasEnded && stored.Kind == wanted.Kind && stored.Command.SequenceEqual(wanted.Command));

    /// <summary>
    /// Returns the exit code of the work. If the same command is running, it attaches to that. If that has failed or is abandoned, it is
    /// resumed at the place and owner of <paramref name="wanted"/>, with its stored stage and arguments. To change those, pass the amended
    /// result of <see cref="Find"/>. The work runs here if its place is the terminal, a machine is too old, or nothing can be stored.
    /// </summary>
    public int Run(Operation wanted)
    {
        using var lease = new OperationLease(null, wanted with { Place = OperationPlace.Terminal });
        return (WorkHere ?? OperationWorks.Of(wanted.Kind)!)(new OperationContext(line.Machine, lease, log));
    }
}
