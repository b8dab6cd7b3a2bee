using System.Collections.Generic;
using System.Linq;

namespace Hexad.Histories;

/// <summary>What a client knows about an operation.</summary>
public enum Outcome
{
    /// <summary>The client still waits.</summary>
    Pending,

    /// <summary>It took effect between the invocation and the reply.</summary>
    Acknowledged,

    /// <summary>It did not take effect, and never will.</summary>
    Refused,

    /// <summary>It may take effect at any time after the invocation, or never.</summary>
    Unknown,
}

/// <summary>A command, transaction or script. All its accesses take effect together.</summary>
public sealed class Operation(params Access[] accesses)
{
    public IReadOnlyList<Access> Accesses { get; } = accesses;

    public bool IsWrite { get; } = accesses.Any(static access => access.IsWrite);

    public int Client { get; init; }

    /// <summary>The hash slot of its keys.</summary>
    public int Slot { get; init; }

    /// <summary>The address to which it was sent.</summary>
    public string Server { get; init; } = "";

    /// <summary>The names of its commands, for reports.</summary>
    public string Commands { get; init; } = "";

    /// <summary>Whether its connection had sent CLIENT DURABILITY OFF.</summary>
    public bool OptsOut { get; init; }

    public long InvokedUs { get; internal set; }

    /// <summary>When the client got the reply or gave up.</summary>
    public long CompletedUs { get; internal set; } = long.MaxValue;

    public Outcome Outcome { get; internal set; }

    /// <summary>What the owner of the cluster attached to the reply, for its excuses. The checker does not read it.</summary>
    public object? Mark { get; internal set; }

    /// <summary>The reply of a WAIT that followed it on the same connection, or 0.</summary>
    public int ConfirmedReplicas { get; internal set; }

    public override string ToString()
    {
        string end = Outcome == Outcome.Pending ? "" : $"{CompletedUs / 1000.0:F3}";
        string confirmed = ConfirmedReplicas > 0 ? $", WAIT returned {ConfirmedReplicas}" : "";
        return $"{InvokedUs / 1000.0:F3}..{end} ms, client {Client} to {Server}, {Commands}, {Outcome}{confirmed}" +
            (OptsOut ? ", opted out: " : ": ") + string.Join("; ", Accesses);
    }
}
