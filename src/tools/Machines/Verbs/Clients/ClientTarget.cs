using System;
using System.Linq;

using Hexad.Client;

namespace Hexad.Machines;

/// <summary>The values in a client's settings.</summary>
/// <param name="View">The cluster.</param>
/// <param name="User">The application's user.</param>
/// <param name="AuthorityFile">The path of the CA certificate on the client's machine.</param>
internal sealed record ClientTarget(ClientView View, string User, string AuthorityFile)
{
    public const string PasswordVariable = "HEXAD_PASSWORD";

    /// <summary>Null if the client reads it from <see cref="PasswordVariable"/>.</summary>
    public string? Password { get; init; }

    /// <summary>The host of the load balancer; null if none was named.</summary>
    public string? Balancer { get; init; }

    /// <summary>The services of the other regions' machines, if the client is to follow a switch.</summary>
    public Endpoint[] OtherRegions { get; init; } = [];

    public ClientPorts Ports => View.Ports;

    /// <summary>A string literal that has this value in Python, JavaScript, Ruby, Go and C# alike.</summary>
    public static string Literal(string text)
    {
        static bool IsInert(char c) =>
            char.IsLetterOrDigit(c) || char.IsSurrogate(c) || " ./:_-+=@[]".Contains(c, StringComparison.Ordinal);
        return $"\"{string.Concat(text.Select(static c => IsInert(c) ? $"{c}" : $"\\u{(int)c:x4}"))}\"";
    }

    /// <summary>The literal of the password, or else the expression that reads the variable.</summary>
    public string PasswordOr(string expression) => Password is null ? expression : Literal(Password);

    public string IfTls(string text) => Ports.PrefersTls ? text : "";

    /// <summary>An expression for each sentinel, separated by commas.</summary>
    public string Sentinels(Func<Endpoint, string> write) =>
        string.Join(", ", OtherRegions.Select(SentinelBeside).Select(write).Prepend(Machines(Ports.SentinelPort, write)));

    public string Machines(int port, Func<Endpoint, string> write) =>
        string.Join(", ", View.Hosts.Select(address => write(new Endpoint(address, port))));

    /// <summary>Host and port as in a URL, which has an IPv6 address in brackets.</summary>
    public static string HostAndPort(Endpoint endpoint) =>
        endpoint.Host.Contains(':', StringComparison.Ordinal) ? $"[{endpoint.Host}]:{endpoint.Port}" : $"{endpoint.Host}:{endpoint.Port}";

    private static Endpoint SentinelBeside(Endpoint service) =>
        service with { Port = ClientPorts.SentinelPortFor(service.Port - MachineSettings.BusOffset) };
}
