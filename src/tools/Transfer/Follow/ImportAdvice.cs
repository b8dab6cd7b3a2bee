using System;
using System.Linq;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;

namespace Hexad.Transfer;

/// <summary>The commands that the messages of a live import name. They have no password.</summary>
internal sealed class ImportAdvice(Endpoint cluster, Endpoint? source, ClusterRequest request, ClusterLog log)
{
    public string Follow => Verb("") ?? WithSource("follow");

    public string CutOver => Verb(" --cut-over") ?? WithSource("cut-over");

    public string Cancel => Verb(" --cancel") ?? log.Commands.Tool($"import {cluster} {log.Option("cancel")}");

    public string DropCopy => $"{Follow} {log.Option("drop-copy")}";

    public ImportProgress Progress => request.Import.Progress;

    public string OtherWay =>
        Verb(" URL --scan") is { } scan ? $"To move without following, cancel this import, stop the writers and run: {scan}" : DirectCopy;

    /// <summary>The way into a cluster that has keys.</summary>
    public string DirectCopy => log.Commands.UsesVerbs
        ? "To add the keys that only the source has, stop its writers, and restore its dump: "
            + log.Commands.ForMachine("restore", "FILE.rdb", "--merge").Text
        : $"To move without following, stop the writers and run: {WithSource("copy")} {log.Option("all-databases")}";

    private static string CaOption(ClusterLog log) =>
        log.Commands is { IsOnMachine: true, Form: not CommandLineForm.RedisCli } ? "--cacert" : log.Option("from-cacert");

    private string? Verb(string flags) => request.Import.ChoosesWay ? log.Commands.MachineFrame.Around($"import{flags}") : null;

    private string WithSource(string option)
    {
        (Credentials login, ImportOptions files) = (request.FromCredentials, request.Import);
        string scheme = login.Tls is null ? "redis://" : login.Tls == request.Credentials.Tls ? "" : "rediss://";
        return log.Commands.Tool($"import {cluster}{Valued("from", source is null ? request.From : scheme + source)}"
            + Valued("from-user", login.User) + (login.Password is null ? "" : $" {log.Option("from-askpass")}")
            + Valued("from-cacert", files.AuthorityFile) + Valued("from-cert", files.CertificateFile) + Valued("from-key", files.KeyFile)
            + Valued("from-server-name", files.ServerName) + $" {log.Option(option)}");
    }

    private string Valued(string option, string? value) => value is null ? "" : $" {log.Option(option)} {Invocation.Word(value)}";

    /// <summary>The error if the source uses a database that the cluster lacks.</summary>
    public static string ForMissingDatabase(int database, int count, bool isSingleShard, ClusterRequest request, ClusterLog log)
    {
        string line = $"'{(isSingleShard ? "databases" : "cluster-databases")} {database + 1}'";
        bool isManaged = request.Import.ChoosesWay || request.Credentials.Machine is not null;
        return $"The source has keys in database {database}, and the cluster has only {count} databases. "
            + (!isManaged ? $"Put {line} into the configuration of each node, and restart one at a time."
                : isSingleShard ? "A single shard cannot have more, so first MOVE those keys to a lower database at the source."
                : $"Add {line} to common.conf in each machine's directory, and run on one machine at a time: "
                    + log.Commands.MachineFrame.Around("service restart"));
    }

    /// <summary>The warning if the source's clients cannot just be given the cluster's address; otherwise null.</summary>
    public static string? ForClusterClients(SourceView source, bool isSingleShard, ClusterLog log)
    {
        if (!isSingleShard || !source.Primaries.Any(static primary => InfoText.Number(primary.Text, "cluster_enabled") == 1)) return null;
        const string Problem = "The source is a cluster, and clients in cluster mode cannot use a single shard. ";
        return Problem + (log.Commands.IsOnMachine
            ? $"Before the cut-over, switch them to the settings that this prints: {log.Commands.MachineFrame.Around("connect")}\n"
                + $"    Or import into a cluster with several shards, where they keep their mode: {Invocation.Command} create --sharded"
            : "Switch them to the mode for one server before the cut-over, or import into a cluster with several shards.");
    }

    /// <summary>The error if no primary of a source has answered.</summary>
    public static string ForSilentSource(SourceView view, Credentials login, ClusterLog log)
    {
        string problem = $"{view.Problem}".TrimEnd('.');
        if (login.Tls?.HostNameCheck is HostNameGuard { HasRefused: true }) return $"The source cannot be used at {problem}.";
        if (problem.Contains("certificate verify failed", StringComparison.Ordinal))
            return $"The source cannot be used at {problem}. If its CA is not a public one, name that with {CaOption(log)} FILE.";
        return problem.Split(' ') is [_, "NOAUTH" or "WRONGPASS", ..]
            ? $"The source refuses the login at {problem}. Name it as redis://USER:PASSWORD@HOST:PORT"
                + (log.Commands is { IsOnMachine: true, Form: not CommandLineForm.RedisCli }
                    ? ", or add --user and --password-file. If a sentinel has its own password, add --sentinel-password-file." : ".")
            : $"The source does not answer at {problem}. Its address begins with rediss:// for TLS, and redis:// without.";
    }
}
