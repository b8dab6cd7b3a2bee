using Hexad.Tls;

namespace Hexad.Client;

/// <summary>How the tools connect with TLS. The files are read for the first connection, and again when one has changed.</summary>
/// <param name="options">Certificates and ciphers.</param>
/// <param name="serverName">The name that is sent to the server (SNI), or null.</param>
public sealed class ClientTls(TlsContextOptions options, string? serverName)
{
    /// <summary>The options that the user has typed for this: <c> --tls --cacert ca.crt</c>.</summary>
    public string Typed { get; init; } = " --tls";

    /// <summary>Certificates and ciphers.</summary>
    public TlsContextOptions Options { get; } = options;

    /// <summary>Null if any certificate of a trusted authority will do, as for the nodes of the own cluster.</summary>
    public IHostNameCheck? HostNameCheck { get; private init; }

    // It is never freed, so all names share it.
    private ReloadingTlsContext Context { get; init; } = new(options);

    /// <summary>The same for a server of another name.</summary>
    public ClientTls For(string name) => new(Options, name) { Typed = Typed, Context = Context, HostNameCheck = HostNameCheck };

    /// <summary>The same with a check of each server's name.</summary>
    public ClientTls With(IHostNameCheck check) => new(Options, serverName) { Typed = Typed, Context = Context, HostNameCheck = check };

    /// <summary>The client's side of a new connection.</summary>
    /// <exception cref="ConnectionException">An option is invalid, or a file cannot be read.</exception>
    public TlsConnection Connect()
    {
        try
        {
            return TlsConnection.Connect(Context.Current(), serverName);
        }
        catch (TlsException e)
        {
            throw new ConnectionException(ConnectionFault.Refused, e.Message);
        }
    }
}
