using System;
using System.Threading;
using Hexad.Client;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>Answers a <see cref="LedgerExchange"/>.</summary>
internal sealed class SealedRequests(MachineDirectory machine, SecretStore store)
{
    // Peers keep asking while a disk hangs, and must leave connections for "hexad status".
    private const int MaxWaitingMerges = RequestListener.MaxConnections / 2;

    private int _waitingMergeCount;

    private string Address => machine.Settings.Address;

    public string[] AnswerKey(string callerKey) => [store.EnsureKey().Public, Codes.Of(store.Read().TrustOf(callerKey))];

    public string[] AnswerIntroduction(Pin caller, string proof)
    {
        using (store.Writing.Enter())
        {
            string key = store.EnsureKey().Public;
            Pin own = store.Refresh().PinOf(key) ?? throw new MachineException($"The key of {Address} has been revoked.");
            caller.RequireProof(machine, store.Read(), key, proof);
            store.Update(ledger => ledger.Introduce(caller));
            return [own.Encode(), own.ProofFor(caller.Key, machine.Secret(MachineSecrets.ServiceKey))];
        }
    }

    public string[] AnswerSealed(string callerKey, string message)
    {
        Pin caller = RequirePin(store.Read(), callerKey);
        MachineKey key = store.EnsureKey();
        string[] request = key.Open(callerKey, message), reply;
        try
        {
            // The receiver is named, so a machine that passes the message on cannot count as the one that answers it.
            reply = request[0] == Address
                ? [SealedProtocol.Success, .. Dispatch(caller, request[1..])]
                : [SealedProtocol.Failure, $"{Address} has answered instead."];
        }
        catch (Exception e) when (MachineException.IsExpected(e))
        {
            reply = [SealedProtocol.Failure, e.Message];
        }

        return [key.Seal(callerKey, reply, inReplyTo: message)];
    }

    private string[] Dispatch(Pin caller, string[] request) => request switch
    {
        [SealedProtocol.Merge, var ledger] => MergeFrom(caller, Ledger.ParseReceived(ledger)),
        [SealedProtocol.Apply] =>
            store.TryApply() ? [] : throw new MachineException($"The nodes of {Address} restart, since they have missed a change."),
        [SealedProtocol.Users, var claim, var secret] => ChangeUsers(SecretVersion.Parse(claim), SecretEntry.Parse(secret)),
        [TheftRequests.Bucket] => TheftRequests.AnswerBucket(machine),
        [TheftRequests.Nodes] => TheftRequests.AnswerNodes(machine),
        [TheftRequests.Close] => TheftRequests.AnswerClose(machine),
        [TheftRequests.Lines] => TheftRequests.AnswerLines(machine),
        [TheftRequests.RestoreLines, var options, var users] => TheftRequests.AnswerRestoreLines(machine, options, users),
        [TheftRequests.PrepareRestart] => TheftRequests.AnswerPrepareRestart(machine),
        _ => throw new MachineException($"{Address} runs another release, {ServiceProtocol.UnknownRequest}"),
    };

    private Pin RequirePin(Ledger ledger, string key) =>
        ledger.PinOf(key) ?? throw new MachineException($"{Address} does not know the key of its caller.");

    private string[] MergeFrom(Pin caller, Ledger received)
    {
        try
        {
            if (Interlocked.Increment(ref _waitingMergeCount) > MaxWaitingMerges)
                throw new MachineException($"{Address} is still storing earlier changes of its secrets.");
            if (SetupMarks.IsPending(machine) && machine.Settings.StandbyOf.Length > 0) KeepLogin(store.Read().Merge(received));
            Ledger merged = store.Update(ledger =>
            {
                // It may have been revoked since the message was opened.
                RequirePin(ledger, caller.Key);
                return ledger.Merge(received);
            });
            return [merged.EncodeFor(RequirePin(merged, caller.Key).Cluster)];
        }
        finally
        {
            Interlocked.Decrement(ref _waitingMergeCount);
        }
    }

    // No rotation reaches a standby before it has registered with its source, so none has changed its shared users. Those override the
    // files, and can only be changed while the files still have the old password. The users of the source replace them afterwards.
    private void KeepLogin(Ledger coming)
    {
        if (coming.Find(MachineSecrets.NodePassword) is not { } password || password.Used == machine.FindSecret(password.Name)) return;
        using var nodes = new LocalNodes(machine);
        new UserPasswords(nodes).AddMissed(password);
    }

    private string[] ChangeUsers(SecretVersion claim, SecretEntry coming)
    {
        using var nodes = new LocalNodes(machine);
        new UserPasswords(nodes, mayGoOn: () => store.Read().Claim == claim).Prepare(SecretEntry.InFiles(machine, coming.Name), coming);
        return [];
    }
}
