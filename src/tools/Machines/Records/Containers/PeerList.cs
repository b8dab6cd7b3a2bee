using System;
using System.Linq;
using System.Net;
using Hexad.Client;
using Hexad.Control;
using Hexad.Core;

namespace Hexad.Machines;

/// <summary>The names of a cluster's containers. Only the first may form the cluster.</summary>
internal static class PeerList
{
    private const int MaxNameLength = 253, MaxFileBytes = 1 << 20;

    /// <summary>A source with a slash is a file, and any other is the list itself.</summary>
    public static bool IsFile(string source) => source.Contains('/');

    /// <summary>Reads names that are separated by commas, spaces or line breaks. In a file, # begins a comment.</summary>
    public static string[] Read(string source)
    {
        if (IsFile(source) && (!Files.Exists(source) || Files.LengthOf(source) > MaxFileBytes))
            throw new MachineException($"{source} is no file with a list of peers.");
        string text = IsFile(source) ? TextFile.Read(Files.ReadAllBytes(source), source) : source;
        string place = IsFile(source) ? source : "The list of peers";
        string[] names =
        [
            .. text.Split('\r', '\n').SelectMany(static line => line.Split('#')[0].Replace(',', ' ').Split())
                .Select(Normalize).Where(static name => name.Length > 0),
        ];
        if (Array.Find(names, static name => !IsName(name)) is { } invalid)
        {
            throw new MachineException($"{place} has {(ProgramHelp.MayRepeat(invalid) ? $"'{invalid}', which" : "a word that")} is no "
                + "host name. It needs names without ports, of letters, digits, dots and hyphens.");
        }

        if (names.CountBy(static name => name).FirstOrDefault(static same => same.Value > 1).Key is { } twice)
            throw new MachineException($"{place} has {twice} twice.");
        return names.Length is > 0 and <= ClusterGoal.MaxNodes ? names
            : throw new MachineException($"{place} needs 1 to {ClusterGoal.MaxNodes} names.");
    }

    public static string Normalize(string name) => name.Trim('"', '\'').TrimEnd('.').ToLowerInvariant();

    public static bool IsName(string name) => JoinToken.IsAddress(name) || IsHostName(name);

    public static bool IsHostName(string name) => name.Length <= MaxNameLength && !IPAddress.TryParse(name, out _)
        && name.All(static c => char.IsAsciiLetterOrDigit(c) || c is '.' or '-') && CertificateAuthority.IsName(name);

    /// <summary>The addresses that these names have now. A cached answer may be that of another machine.</summary>
    public static string[] AddressesOf(params string[] names) =>
    [
        .. Array.ConvertAll(names, static name => Ambient.Start(() => JoinToken.IsAddress(name) ? [IPAddress.Parse(name)]
            : MachineSystem.Current.Resolve(name))).SelectMany(Ambient.ResultOf).Select(static address => $"{address}").Distinct(),
    ];
}
