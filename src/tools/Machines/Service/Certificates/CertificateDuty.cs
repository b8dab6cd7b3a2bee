using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>Hands renewals of the <see cref="OwnCertificate"/> to the running nodes, and reports those that are unfit.</summary>
internal sealed class CertificateDuty(MachineDirectory machine) : IDisposable
{
    private const int PauseMs = 2000;
    private const string TrustOption = "tls-ca-cert-file";

    private readonly LocalNodes _nodes = new(machine);

    // The texts that each node has been told to load.
    private readonly Dictionary<Endpoint, string> _loaded = [];
    private readonly HashSet<Endpoint> _alerted = [];
    private string? _refusal;

    public Duty Duty => new("own certificate", PauseMs, Run) { Resources = this };

    private OwnCertificate Own => machine.Certificates.Own;

    public static IEnumerable<Finding> Findings(MachineDirectory machine)
    {
        OwnCertificate own = machine.Certificates.Own;
        if (!own.IsInUse || own.CheckOffer().Reason is not { } reason) yield break;
        string address = machine.Settings.Address;
        string problem = own.CheckAccepted().Fitness == Fitness.Fit
            ? $"The new certificate of {address} is invalid, so its nodes keep the old one." : $"Your certificate on {address} is invalid.";
        yield return Finding.Risk(FindingCode.UnfitCertificate, address, problem, reason,
            "Put good files there, or name others with 'hexad certificate' on that machine.");
    }

    public void Dispose() => _nodes.Dispose();

    private void Run(DutyContext context)
    {
        if (!Own.IsInUse && _loaded.Count == 0) return;
        string? refusal = machine.Certificates.RefreshOwn();
        if (refusal is not null && _refusal is null) context.Log($"The old certificate stays in use. {refusal}");
        _refusal = refusal;
        string texts = Own.Accepted + Own.AcceptedAuthorities;
        foreach (Endpoint node in machine.Nodes)
        {
            Alert(node);
            if (_loaded.GetValueOrDefault(node) == texts || !TryReload(node)) continue;
            if (_loaded.ContainsKey(node)) context.Log($"The node {node} has loaded the changed certificates.");
            _loaded[node] = texts;
        }
    }

    // A node forgets the refusal when it restarts, and may still have one from an earlier process of the duties.
    private void Alert(Endpoint node)
    {
        if (_refusal is not null || !_loaded.ContainsKey(node)) _alerted.Add(node);
        if (!_alerted.Contains(node)) return;
        Reply? reply = _nodes.TryCall(node, "CONFIG", "SET", "tls-cert-refused", _refusal is null ? "no" : "yes");
        if (reply is not null && _refusal is null) _alerted.Remove(node);
    }

    // Setting a file to its own value reloads all.
    private bool TryReload(Endpoint node)
    {
        if (_nodes.TryCall(node, "CONFIG", "GET", TrustOption, CertificateOptions.Sni) is not { } running) return false;
        Dictionary<string, string> options = CertificateOptions.Of(machine).ToDictionary();
        options[TrustOption] = running.Find(TrustOption)?.Text ?? machine.TrustFile;
        if (running.Find(CertificateOptions.Sni)?.Text == Own.AcceptedFile) options.TryAdd(CertificateOptions.Sni, "");
        _nodes.Call(node, ["CONFIG", "SET", .. options.SelectMany(static option => new[] { option.Key, option.Value })]);
        return true;
    }
}
