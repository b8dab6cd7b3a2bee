namespace Hexad.Serving;

/// <summary>Owns the link of a client for a while, in place of its session: a script debugger.</summary>
public interface ISessionProxy
{
    /// <summary>The session of the client.</summary>
    Session Client { get; }
}
