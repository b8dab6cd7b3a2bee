namespace Hexad.Client;

/// <summary>User and password for a server, and how to connect to it. Without a password, there is no authentication.</summary>
public sealed record Credentials(string? User, string? Password)
{
    /// <summary>The TLS options; null: without TLS.</summary>
    public ClientTls? Tls { get; init; }

    /// <summary>The machine from whose directory they are; null if the user has given them.</summary>
    public MachineAccess? Machine { get; init; }

    /// <summary>Why no server may be used from this machine, whichever answers. Each login then fails with this, unsent.</summary>
    public string? Refusal { get; init; }

    /// <summary>No user and no password.</summary>
    public static readonly Credentials None = new(null, null);

    /// <summary>Sends AUTH if there is a password; returns the error of the server, or null.</summary>
    /// <exception cref="ConnectionException">The connection failed.</exception>
    public string? Authenticate(Connection connection)
    {
        if (Refusal is not null) return Refusal;
        if (Password is null) return null;
        Reply reply = User is null ? connection.Call("AUTH", Password) : connection.Call("AUTH", User, Password);
        return reply.IsError ? reply.Text : null;
    }
}
