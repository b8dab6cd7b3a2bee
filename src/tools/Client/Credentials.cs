namespace Hexad.Client;

/// <summary>User and password for a server, and how to connect to it. Without a password, there is no authentication.</summary>
public sealed record Credentials(string? User, string? Password)
{
    private readonly string? _password = Password;
    private readonly StoredPassword? _stored;

    internal Credentials(MachineDirectory machine) : this(MachineDirectory.User, null) => _stored = new StoredPassword(machine);

    /// <summary>For a machine's login, it is the one that the machine has at this moment.</summary>
    public string? Password
    {
        get => _stored?.Read() ?? _password;
        init => (_password, _stored) = (value, null);
    }

    /// <summary>The TLS options; null: without TLS.</summary>
    public ClientTls? Tls { get; init; }

    /// <summary>The login for the sentinel that leads to the server; null if that needs none, or takes this one.</summary>
    public Credentials? Sentinel { get; init; }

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
        if (Password is not { } password) return null;
        Reply reply = User is null ? connection.Call("AUTH", password) : connection.Call("AUTH", User, password);
        return reply.IsError ? reply.Text : null;
    }
}
