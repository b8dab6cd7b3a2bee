using System;
using System.Collections.Generic;
using Hexad.Client;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>How a secret that is mounted in this container relates to those of its cluster.</summary>
internal enum MountedState
{
    /// <summary>The cluster uses it, or there is no such file.</summary>
    InUse,
    New,

    /// <summary>The cluster has replaced it. It may have been stolen.</summary>
    Former,
}

/// <summary>A changed secret starts nothing, since a rollback would reverse that. Only <c>hexad rotate</c> takes it.</summary>
internal sealed class MountedSecretChange(MachineDirectory machine, MountedSecrets secrets, NodeSession node)
{
    private MountedState OfPassword => secrets.Password is not { } password ? MountedState.InUse
        : StateOf(Array.IndexOf(machine.AcceptedSecrets(MachineSecrets.Password), password) >= 0, UserPasswords.HashOf(password));

    private MountedState OfJoinKey =>
        JoinKey.In(secrets) is { } key ? StateOf(key == JoinKey.Of(machine), key.Fingerprint) : MountedState.InUse;

    public IEnumerable<Finding> Findings(CommandText commands)
    {
        (string Name, MountedState State, string Effect)[] all =
        [
            (MountedSecrets.PasswordFile, OfPassword, "Applications that read it cannot log in."),
            (MountedSecrets.JoinKeyFile, OfJoinKey, "A container with an empty volume cannot join."),
        ];
        foreach ((string name, MountedState state, string effect) in all)
        {
            if (state == MountedState.InUse) continue;
            AdvisedCommand rotate = commands.ForMachine("rotate", name).If(Precondition.Chosen);
            yield return Finding.Risk(FindingCode.SecretDiffers, name,
                $"{secrets.PathOf(name)} has {(state == MountedState.New ? "a new" : "a former")} value, which the cluster does not use.",
                effect, state == MountedState.New ? "To use it: " + rotate : "Put a new value there. Then: " + rotate);
        }
    }

    /// <summary>Throws unless a rotation of the password would take a new value from the mounted file, if there is one.</summary>
    public void RequireNewPassword()
    {
        if (secrets.Password is not null) RequireNew(MountedSecrets.PasswordFile, OfPassword);
    }

    public void RotateJoinKey()
    {
        secrets.Require(MountedSecrets.JoinKeyFile, "This command");
        RequireNew(MountedSecrets.JoinKeyFile, OfJoinKey);
        JoinKey key = JoinKey.In(secrets)!;
        SecretChange.ForRegion(machine, node).Store(new Dictionary<string, string> { [JoinKey.Secret] = key.Encode(machine) });
        UsedSecrets.Add(node.Facts, key.Fingerprint);
        AuditLog.Write(machine, "replaced the join key");
    }

    private MountedState StateOf(bool isInUse, string fingerprint) =>
        isInUse ? MountedState.InUse : UsedSecrets.Has(node.Facts, fingerprint) ? MountedState.Former : MountedState.New;

    private void RequireNew(string name, MountedState state)
    {
        if (state == MountedState.New) return;
        throw new MachineException($"{secrets.PathOf(name)} has {(state == MountedState.InUse ? "the present" : "a former")} value. Put a "
            + "new one there, and run this command again. Kubernetes takes about a minute to update the file from its Secret.");
    }
}
