namespace Hexad.Serving;

/// <summary>Stands in the queue of a key for a client whose call runs elsewhere.</summary>
public interface IKeyWaiter
{
    /// <summary>Whether it has a turn also when the key does not exist.</summary>
    bool WaitsAlsoWithoutKey { get; }

    /// <summary>The key has changed, and those before it have been served. Returns whether those behind it have to wait.</summary>
    bool TakesTurn();
}
