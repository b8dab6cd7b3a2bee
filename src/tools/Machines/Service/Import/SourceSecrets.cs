// The secrets of one import:
//
//   import-ID                                    the source's URL with its login, or the path of a file
//   import-ID.ca, import-ID.crt, import-ID.key   its TLS files
//   import-ID.name, import-ID.sentinel           the name in its certificate, and a URL with the sentinel's own login
//
// No name is used twice. So each machine erases them by itself when the import and its SourceWatch are over, and cannot hit those of
// the next.
using System;
using System.Collections.Concurrent;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using Hexad.Backup;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Tls;
using Hexad.Transfer;

namespace Hexad.Machines;

/// <summary>Keeps what is needed to reach the source of an import with the secrets of the region's machines.</summary>
internal sealed class SourceSecrets(MachineDirectory machine, SecretStore store) : IDisposable
{
    private const string Prefix = "import-";
    private const int IdBytes = 8, PauseMs = 2000;

    // A command stores the secrets before the goal that names them.
    private const int UnclaimedMs = 120_000;

    // All secrets together must fit into one request between machines.
    private const int MaxLength = 64 << 10;

    // A TLS context is never freed, and a source that fails is tried every few seconds.
    private static readonly ConcurrentDictionary<(string Id, string? Source, TlsContextOptions Options), ClientTls> SharedTls = [];

    private readonly NodeSession _node = new(machine, machine.Nodes);
    private Dictionary<string, long> _firstSeenAtMs = [];

    public Duty Duty => new("import-secrets", PauseMs, _ => EraseUnused()) { Resources = this };

    /// <summary>Stores them on most machines, and returns their id.</summary>
    public static string Store(MachineDirectory machine, NodeSession node, SourceAccess access)
    {
        RequireFit(access);
        string id = Convert.ToHexStringLower(Ambient.RandomBytes(IdBytes)), name = Prefix + id;
        Dictionary<string, string> secrets = new()
        {
            [name] = access.Location,
            [$"{name}.ca"] = access.Authority,
            [$"{name}.crt"] = access.Certificate,
            [$"{name}.key"] = access.Key,
            [$"{name}.name"] = access.ServerName,
            [$"{name}.sentinel"] = access.Sentinel,
        };
        SecretChange.ForRegion(machine, node).Store(secrets.Where(static secret => secret.Value.Length > 0).ToDictionary());
        return id;
    }

    public static void RequireFit(SourceAccess access)
    {
        if (access.Encode().Sum(static text => text.Length) <= MaxLength) return;
        throw new MachineException($"The source's TLS files have over {MaxLength >> 10} KB. Name a file with only its CA.");
    }

    /// <summary>The request for an import's source; null if this machine lacks its secrets.</summary>
    public static ClusterRequest? RequestFor(MachineDirectory machine, ImportGoal goal)
    {
        string name = Prefix + goal.Id;
        if (!MachineSecrets.IsName(name) || machine.FindSecret(name) is not { } location) return null;
        string? FileOf(string extension) =>
            Files.Exists(machine.SecretFile(name + extension)) ? machine.SecretFile(name + extension) : null;
        ClusterRequest request = RequestWithoutSource(machine);
        request = request with
        {
            From = location,
            FromCredentials = Credentials.None with { Sentinel = LoginIn(machine.FindSecret($"{name}.sentinel")) },
            Import = request.Import with
            {
                AuthorityFile = FileOf(".ca"),
                CertificateFile = FileOf(".crt"),
                KeyFile = FileOf(".key"),
                ServerName = machine.FindSecret($"{name}.name"),
            },
        };
        if (ImportOptions.ResolveSource(ref request) is not null) return null;
        if (request.FromCredentials is { Tls: { } tls } login)
            request = request with { FromCredentials = login with { Tls = SharedTls.GetOrAdd((goal.Id, request.From, tls.Options), tls) } };
        if (goal.CanBeReadOn(machine.Settings.Address)) return request;
        // Here its address may be that of another server, which a cut-over must not close.
        return request with { FromCredentials = Credentials.None with { Refusal = $"only {goal.Home} can reach the source" } };
    }

    public static ClusterRequest RequestWithoutSource(MachineDirectory machine) =>
        new() { Command = "import", Credentials = machine.Login, Import = new ImportOptions { ChoosesWay = true } };

    /// <summary>For advice that outlasts the import, and with it the copies of its TLS files.</summary>
    public static string WithPlaceholders(string text, MachineDirectory machine, ImportGoal goal)
    {
        if (!MachineSecrets.IsName(Prefix + goal.Id)) return text;
        string path = machine.SecretFile(Prefix + goal.Id);
        return text.Replace($"{path}.ca", "CA-FILE", StringComparison.Ordinal).Replace($"{path}.crt", "CERT-FILE", StringComparison.Ordinal)
            .Replace($"{path}.key", "KEY-FILE", StringComparison.Ordinal);
    }

    public static IEnumerable<string> NamesOn(MachineDirectory machine) => Files.ListFiles(machine.SecretsFolder)
        .Select(static file => Path.GetFileName(file)).Where(static name => name.StartsWith(Prefix, StringComparison.Ordinal));

    public void Dispose() => _node.Dispose();

    private static Credentials? LoginIn(string? url) => url is not null && RedisUri.Parse(url, out RedisUri parsed) is null
        ? new Credentials(parsed.User is "" ? null : parsed.User, parsed.Password) : null;

    private static string IdOf(string name) => name[Prefix.Length..].Split('.')[0];

    private void EraseUnused()
    {
        if (Retirement.HasRetired(machine)) return;
        _firstSeenAtMs = NamesOn(machine).ToDictionary(static name => name, name => _firstSeenAtMs.GetValueOrDefault(name, Ambient.NowMs));
        if (_firstSeenAtMs.Count == 0 || _node.KnownGoal() is null) return;
        if (Unused(new ImportObservation(_node.KnownEntries(MachineFacts.Prefix))) is []) return;

        string[] unused = Unused(ImportObservation.Read(_node));
        store.Update(ledger => ledger.WithValues(secret => unused.Contains(secret.Name) ? secret with { Used = "" } : secret));
        // A machine that has just been set up has the files, and may lack their entries.
        using (store.Writing.Enter()) Array.ForEach(unused, name => machine.WriteSecret(name, ""));
    }

    private string[] Unused(ImportObservation import) =>
    [
        .. from secret in _firstSeenAtMs
           where IdOf(secret.Key) == import.Goal?.Id
               ? !import.Goal.IsActive && !import.WatchesSource : Ambient.NowMs - secret.Value > UnclaimedMs
           select secret.Key,
    ];
}
