using System;

using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>An operation that needs a worker, as the <see cref="OperationRunner"/> has read it from a record of either format.</summary>
internal abstract class Assignment
{
    /// <summary>Its name in the log. A machine has at most one worker for each name that is not fenced.</summary>
    public abstract string Name { get; }

    public abstract string Owner { get; }

    /// <summary>Identifies the worker that may act for it.</summary>
    public abstract string Worker { get; }

    /// <summary>The worker's argument after <c>hexad service</c>.</summary>
    public abstract string Verb { get; }

    /// <summary>Changes while the worker lives. It is not compared with this machine's clock.</summary>
    public abstract long? Heartbeat { get; }

    /// <summary>Whether the worker lives, but cannot reach what it needs.</summary>
    public virtual bool IsCutOff => false;

    public virtual int SilenceMs => Operation.SilenceMs;

    /// <summary>The pause after a crash of the worker.</summary>
    public abstract int RestartMs { get; }

    /// <summary>Whether a claim also fences a worker on the same machine.</summary>
    public virtual bool FencesOwnWorker => false;

    public abstract bool CanRunOn(string address);

    /// <summary>Whether this machine reaches what the work needs. One that does not takes over later.</summary>
    public virtual bool Suits(MachineDirectory machine) => true;

    /// <summary>Assigns it to a worker on a machine; null if the record has changed since it was read, or it is given up.</summary>
    public abstract Assignment? TryClaim(NodeSession node, string address);
}

/// <summary>The assignment in an <see cref="Operation"/>, and the stored text of that.</summary>
internal sealed class RecordedAssignment(Operation operation, string stored) : Assignment
{
    /// <summary>A work that gets its process killed, as by using up the memory, must not be started for ever.</summary>
    public const int MaxClaims = 20;

    // The longest pause lets another machine take over.
    private const int RestartStepMs = 2000, LongestRestartMs = Operation.SilenceMs + 5000;

    public override string Name => $"{Codes.Of(operation.Kind)} {operation.Id}";

    public override string Owner => operation.Owner;

    public override string Worker => Verb;

    public override string Verb => OperationWorker.VerbFor(operation);

    public override long? Heartbeat => operation.RenewedUnixMs;

    public override int RestartMs => (int)Math.Min((operation.Claims - 1) * RestartStepMs, LongestRestartMs);

    public override bool FencesOwnWorker => true;

    public override bool CanRunOn(string address) => operation.Place == OperationPlace.AnyMachine || address == Owner;

    public override Assignment? TryClaim(NodeSession node, string address)
    {
        Operation claimed = node.KnownSilences().AddTo(operation).ClaimedBy(address, Ambient.UnixMs).StoredBy(node.Caller);
        if (claimed.Claims > MaxClaims) claimed = GivenUp(claimed);
        string text = claimed.Encode();
        return node.Facts.TrySet(operation.Entry, stored, text) && claimed.IsActive ? new RecordedAssignment(claimed, text) : null;
    }

    private static Operation GivenUp(Operation claimed)
    {
        string error = $"Its process has been lost {MaxClaims} times. See the logs of the services.";
        var report = new ClusterReport { Failure = (Codes.Of(ErrorCode.Failed), error) };
        string result = OperationResult.Encode(report, exitCode: 1);
        // Its terminal may be gone, so it is a finding even before its first change.
        return claimed.EndedWith(1) with { State = OperationState.Failed, Error = error, Result = result };
    }
}
