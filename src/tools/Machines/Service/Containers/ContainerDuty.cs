using System;
using System.Collections.Generic;
using Hexad.Client;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>Opens the port for clients when the peers have joined, and lets the cluster note the mounted secrets that it uses.</summary>
internal sealed class ContainerDuty(MachineDirectory machine, ContainerSettings container) : IDisposable
{
    private const int PauseMs = 500, SecretsEveryMs = 10_000;

    private readonly NodeSession _node = new(machine, machine.Nodes);
    private long _nextSecretsMs;

    public Duty Duty => new("container", PauseMs, Run) { Resources = this };

    public void Dispose() => _node.Dispose();

    private void Run(DutyContext context)
    {
        bool awaitsPeers = SetupMarks.AwaitsPeers(machine);
        if ((!awaitsPeers && Ambient.NowMs < _nextSecretsMs) || SetupMarks.IsPending(machine) || Retirement.HasRetired(machine)) return;
        if (MachineFacts.TryRead(_node.Facts.ReadCopy)?.Goal is not { } goal) return;
        if (awaitsPeers && (!goal.StartsAlone || container.Peers.Length < ClusterGoal.FewestMachines))
        {
            ContainerFolder.SetMark(new ContainerFolder(machine).AwaitsPeersMark, exists: false);
            context.Log("This machine admits clients now.");
        }

        if (Ambient.NowMs < _nextSecretsMs) return;
        // One machine is enough, and two would overtake each other.
        if (_node.Views().Exists(static view => view.IsMyself && view.Slots.Has(0))) NoteSecrets();
        _nextSecretsMs = Ambient.NowMs + SecretsEveryMs;
    }

    private void NoteSecrets()
    {
        if (container.Secrets.Password is { } password && machine.Secret(MachineSecrets.Password) == password)
            Note(UserPasswords.HashOf(password));
        if (JoinKey.In(container.Secrets) is not { } key || key != JoinKey.Of(machine)) return;
        Note(key.Fingerprint);
        if (JoinKey.IsSettled(machine)) return;
        SecretChange.ForRegion(machine, _node).Store(new Dictionary<string, string> { [JoinKey.Secret] = key.Encode(machine) });
    }

    private void Note(string fingerprint)
    {
        if (!UsedSecrets.Has(_node.Facts, fingerprint)) UsedSecrets.Add(_node.Facts, fingerprint);
    }
}
