namespace Hexad.SingleShard;

/// <summary>Where the connections of <c>primary-port</c> end, on the primary.</summary>
internal interface IRelayEnd
{
    /// <summary>Whether this node takes the connections itself.</summary>
    bool IsServing { get; }

    Redelivery Redelivery { get; }
}
