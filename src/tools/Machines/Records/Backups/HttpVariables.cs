using System;
using System.Linq;
using System.Security.Cryptography;
using System.Text;
using Hexad.Client;

namespace Hexad.Machines;

/// <summary>The variables that decide how a process reaches a bucket, and that no stored login has.</summary>
internal static class HttpVariables
{
    /// <summary>The reply is the service's <see cref="Digests"/>.</summary>
    public const string Request = "HTTP-VARIABLES";

    private static readonly string[] Names =
    [
        "http_proxy", "https_proxy", "all_proxy", "no_proxy", "HTTP_PROXY", "HTTPS_PROXY", "ALL_PROXY", "NO_PROXY",
        "SSL_CERT_FILE", "SSL_CERT_DIR",
    ];

    /// <summary>One for each that is set. The address of a proxy can contain a password.</summary>
    public static string[] Digests() =>
    [
        .. Names.Where(static name => Ambient.Variable(name) is [_, ..])
            .Select(static name => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes($"{name}={Ambient.Variable(name)}")))),
    ];

    /// <summary>Whether the machine's service has all that this process has.</summary>
    public static bool AreInService(MachineDirectory machine) =>
        Digests() is [] || !Digests().Except(RunnerRequests.CallAll(machine, [machine.Settings.Address], Request)).Any();
}
