// The cluster stores what the operator has chosen with "hexad clients", one switch on each line. Each machine keeps a copy in a file, so
// that its nodes start with it. The nodes get it as arguments.
using System;
using System.Collections.Generic;
using System.Linq;

using Hexad.Client;

namespace Hexad.Machines;

/// <summary>Which ports a cluster has for clients. A switch that was never chosen follows from the options of <c>create</c>.</summary>
/// <param name="Settings">Those of any machine of the cluster.</param>
/// <param name="Text">The stored choices; empty for none. Lines of later releases are kept.</param>
internal sealed record ClientPorts(MachineSettings Settings, string Text)
{
    public const string Entry = "manager-clients";
    public const string Sentinel = "sentinel", CloseIsolated = "close-isolated", Plain = "plain";
    public const string SentinelOption = "sentinel-port", PlainOption = "primary-port-plain";

    private const string FileName = "clients";
    private const int SentinelOffset = 20_000;

    public bool HasSentinel => ChoiceOf(Sentinel) ?? Settings.IsSingleShard;

    public bool ClosesWhenIsolated => ChoiceOf(CloseIsolated) ?? true;

    public bool HasPlain => ChoiceOf(Plain) ?? !Settings.RequiresClientTls;

    public int SentinelPort => SentinelPortFor(Settings.Port);

    public int PlainPort => Settings.RequiresClientTls ? Settings.Port - 1 : Settings.Port;

    /// <summary>Whether the sentinel port has TLS, as has the port that it names.</summary>
    public bool PrefersTls => Settings.RequiresClientTls || !HasPlain;

    public int PreferredPort => PrefersTls ? Settings.TlsPort : PlainPort;

    private string[] Lines => Text.Split('\n', StringSplitOptions.RemoveEmptyEntries);

    /// <summary>The machine's copy. If that is damaged, <see cref="ClientPortsDuty"/> writes it again.</summary>
    public static ClientPorts Of(MachineDirectory machine) => new(machine.Settings, GeneratedFile.Read(machine.PathOf(FileName)) ?? "");

    public static int SentinelPortFor(int port) => port + (port + SentinelOffset <= ushort.MaxValue ? SentinelOffset : -SentinelOffset);

    public void Save(MachineDirectory machine) => GeneratedFile.Write(machine.PathOf(FileName), Text);

    public ClientPorts With(string name, bool isOn)
    {
        IEnumerable<string> lines = Lines.Where(line => line.Split(' ')[0] != name).Append($"{name} {(isOn ? "on" : "off")}");
        return this with { Text = string.Join('\n', lines.Order(StringComparer.Ordinal)) };
    }

    /// <summary>The options of each node. Those of a switch that nobody has touched are left to the machine's files.</summary>
    public IEnumerable<(string Name, string Value)> NodeOptions()
    {
        if (ChoiceOf(Plain) is not null) yield return (PlainOption, $"{(HasPlain ? PlainPort : 0)}");
        if (Settings.IsSingleShard || ChoiceOf(CloseIsolated) is not null)
            yield return ("primary-port-close-when-isolated", ClosesWhenIsolated ? "yes" : "no");
        if (HasSentinel) yield return ("sentinel-port-target", PrefersTls ? "primary-port" : PlainOption);
        if (HasSentinel || ChoiceOf(Sentinel) is not null) yield return (SentinelOption, $"{(HasSentinel ? SentinelPort : 0)}");
    }

    /// <summary>The command whose reply <see cref="AreIn"/> reads.</summary>
    public string[] Query() => ["CONFIG", "GET", .. NodeOptions().Select(static option => option.Name)];

    /// <summary>The command that gives a running node these options.</summary>
    public string[] Change() => ["CONFIG", "SET", .. NodeOptions().SelectMany(static option => new[] { option.Name, option.Value })];

    public bool AreIn(Reply running) => NodeOptions().All(option => running.Find(option.Name)?.Text == option.Value);

    private bool? ChoiceOf(string name) => Lines.Contains($"{name} on") ? true : Lines.Contains($"{name} off") ? false : null;
}
