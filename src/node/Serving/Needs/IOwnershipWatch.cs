namespace Hexad.Serving;

/// <summary>Notices whether the node loses its role, its slots or its lease in the middle of a script.</summary>
public interface IOwnershipWatch
{
    /// <summary>Whether another node may serve the keys of the running script by now.</summary>
    bool MayBeReplaced { get; }

    /// <summary>A script begins.</summary>
    void Begin();

    /// <summary>Inputs will be delivered; the iteration has been running for so long.</summary>
    void BeforeInputs(long iterationNs);

    /// <summary>Inputs have been delivered.</summary>
    void AfterInputs();
}
