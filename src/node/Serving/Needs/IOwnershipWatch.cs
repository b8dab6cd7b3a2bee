namespace Hexad.Serving;

/// <summary>Keeps the routing table for a script or transaction, and notices whether the node loses its role, slots or lease.</summary>
public interface IOwnershipWatch
{
    /// <summary>Inputs will be delivered; the iteration has been running for so long.</summary>
    void BeforeInputs(long iterationNs);

    /// <summary>Inputs have been delivered.</summary>
    void AfterInputs();

    /// <summary>A run that has let inputs in has ended. Returns whether another node may serve its keys by now.</summary>
    bool End();
}
