using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using Hexad.Client;

namespace Hexad.Up;

/// <summary>
/// The commands that a user may want to run next, for the current state of the cluster. Each works as it is printed: it names a node that
/// is alive, and this program as the user started it.
/// </summary>
/// <param name="Program">The program as the user started it.</param>
/// <param name="Folder">The option that names the directory of the cluster; empty if it is the default.</param>
public sealed record Hints(string Program, string Folder)
{
    /// <summary>The key that the hints write, and read again after they have killed its primary.</summary>
    public const string SampleKey = "hello";

    /// <summary>The URL of the dashboard, by the address of each instance that has one.</summary>
    public IReadOnlyDictionary<string, string> DashboardUrls { get; init; } = new Dictionary<string, string>();

    /// <summary>Where a sharded cluster is a standalone server, by the address of each instance that has a <c>primary-port</c>.</summary>
    public IReadOnlyDictionary<string, Endpoint> PrimaryPorts { get; init; } = new Dictionary<string, Endpoint>();

    /// <summary>Asks it and its standby for their roles; null if it has no standby.</summary>
    public Func<PairHints>? Standby { get; init; }

    /// <summary>The hints for a cluster in this state. <paramref name="isAttached"/>: the program that shows them keeps running.</summary>
    public IReadOnlyList<string> For(ClusterStatus status, bool isAttached)
    {
        var hints = new List<string>();
        if (status.LastFailover is { } failover) hints.Add($"Last failover:     {failover}");
        hints.AddRange(status.Stops);
        // If possible, the hints name nodes that outlive the proposed kill.
        StatusRow? victim = Victim(status);
        string? client = null;
        if (status.Rows.Where(r => r.IsHealthy && (r.IsInstance || !status.IsSingleShard)).MinBy(r => r == victim) is { } alive)
        {
            Endpoint at = status.IsSingleShard ? At(alive, LocalPlan.PrimaryPort) : At(alive, static port => port);
            client = $"{Program} cli {(status.IsSingleShard ? "" : "-c ")}-h {at.Host} -p {at.Port}";
            hints.Add($"Connect:           {client}");
            if (status.IsSingleShard) hints.AddRange(Entrances(status));
            else if (PrimaryPorts.TryGetValue(alive.Address, out Endpoint? one))
                hints.Add($"As one server:     {Program} cli -h {one.Host} -p {one.Port}");
            if (status.IsDurable) hints.Add($"Check durability:  {Program} cli --cluster check {alive.Address}");
        }

        if (status.Rows.Where(r => r.Pid is not null && DashboardUrls.ContainsKey(r.Address)).MinBy(r => r == victim) is { } shown)
            hints.Add($"Dashboard:         {DashboardUrls[shown.Address]}");
        bool isNodeDown = status.Rows.Any(r => r is { IsInstance: true, Pid: null });
        PairHints? pair = Standby?.Invoke();
        if (!isNodeDown && victim is not null && pair is not { IsFirstForWrites: false })
        {
            hints.Add($"Write a key:       {client} set {SampleKey} world");
            hints.Add($"Kill its primary:  {ServerProcess.KillCommand(victim.Pid)}");
        }

        if (client is not null && (isNodeDown || victim is not null)) hints.Add($"Read the key:      {client} get {SampleKey}");
        if (isNodeDown) hints.Add($"Restart the node:  {Program} up --detach{Folder}");
        hints.AddRange(pair?.Lines() ?? []);
        hints.Add($"Stop the cluster:  {(isAttached ? "Ctrl-C" : $"{Program} down{Folder}")}");
        return hints;
    }

    /// <summary>
    /// The hints for a program as the user typed it. A relative path such as <c>out/hexad</c> works only in the current directory, so the
    /// hints may rely on it, too. All others also work in another terminal: there, a relative --dir would create a second cluster.
    /// </summary>
    public static Hints Of(string program, string folder, string defaultFolder)
    {
        string here = Directory.GetCurrentDirectory() + "/";
        bool isRelative = program.Contains('/') && !Path.IsPathRooted(program) && folder.StartsWith(here, StringComparison.Ordinal);
        if (!isRelative) return new Hints(program, $" --dir {Invocation.Word(folder)}");
        return new Hints(program, folder == Path.GetFullPath(defaultFolder) ? "" : $" --dir {Invocation.Word(folder[here.Length..])}");
    }

    /// <summary>The ways to the primary of a single shard.</summary>
    private static IEnumerable<string> Entrances(ClusterStatus status)
    {
        StatusRow[] rows = [.. status.Rows.Where(static r => r.IsInstance)];
        yield return $"Primary port:      {string.Join(' ', rows.Select(static r => At(r, LocalPlan.PrimaryPort)))}";
        yield return $"Sentinel port:     {string.Join(' ', rows.Select(static r => At(r, LocalPlan.SentinelPort)))}   (mymaster)";
    }

    private static Endpoint At(StatusRow row, Func<int, int> port) =>
        Endpoint.TryParse(row.Address, out Endpoint at) ? new Endpoint(at.Host, port(at.Port)) : throw new FormatException(row.Address);

    /// <summary>The primary of the sample key, if it is an instance and has a replica that can take over.</summary>
    private static StatusRow? Victim(ClusterStatus status) => status.Rows.FirstOrDefault(r => r is { IsInstance: true, Role: "primary" }
        && r.Address == status.SampleKeyPrimary && status.Rows.Any(other => other.IsHealthy && other.Detail == $"of {r.Address}"));
}
