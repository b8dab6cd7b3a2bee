namespace Hexad.Replicating;

/// <summary>The state of the link to the primary.</summary>
public enum FollowStage
{
    /// <summary>The node is not a replica.</summary>
    None,

    /// <summary>Waiting for the next attempt.</summary>
    Waits,

    /// <summary>Connecting.</summary>
    Connecting,

    /// <summary>Exchanging REPLCONF and PSYNC.</summary>
    Handshake,

    /// <summary>Receiving a snapshot.</summary>
    Transfer,

    /// <summary>Loading the received snapshot.</summary>
    Loading,

    /// <summary>Receiving the replication stream.</summary>
    Connected,
}
