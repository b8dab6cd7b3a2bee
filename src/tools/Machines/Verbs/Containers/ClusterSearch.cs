// What a container without a machine does. It asks all its peers, again and again:
//
//   one is a member                                         ─▶ it asks that for a token, and joins
//   it is the first, and all others have stayed empty       ─▶ it forms the cluster
//   otherwise                                               ─▶ it waits, and answers the same question
//
// Silence never forms a cluster: the silent peer may have the data.
using System;
using System.Collections.Generic;
using System.Linq;
using System.Threading;
using Hexad.Client;
using Hexad.Control;

namespace Hexad.Machines;

internal sealed class ClusterSearch(CommandLine line, ContainerOptions options, string address, Action<string> log)
{
    private const int ShortPauseMs = 250, LongPauseMs = 2000, PatientAfterMs = 10_000, AttemptBytes = 8;

    private readonly ContainerFolder _folder = new(line.Directory);
    private readonly ContainerSettings _container = options.Settings;
    private readonly MachineSettings _own = options.MachineAt(address);
    private readonly FirstSetup _setup = new(line, options, address);
    private volatile PeerAnswer _answer = new(options.Settings.Name, VolumeState.Unknown);
    private PeerAnswer[]? _previousAnswers;

    private PeerProtocol Protocol => field ??= new PeerProtocol(RequireKey, _own.ServiceAt(address).Port);

    /// <summary>Returns once the directory has a machine; false if the container is stopped first.</summary>
    public bool Run(CancellationToken stopping)
    {
        for (long startMs = Ambient.NowMs; !stopping.IsCancellationRequested;)
        {
            BeginAttempt();
            Action? setUp = null;
            // The machine needs the same ports.
            using (new WaitingPorts(_own, nonce => _answer.Encode(JoinKey.In(_container.Secrets), nonce)))
            {
                while (!stopping.IsCancellationRequested && (setUp = TryDecide()) is null)
                    Ambient.SleepUnlessCanceled(Ambient.NowMs - startMs < PatientAfterMs ? ShortPauseMs : LongPauseMs, stopping);
            }

            setUp?.Invoke();
            if (line.Directory.Exists) return true;
            Ambient.SleepUnlessCanceled(LongPauseMs, stopping);
        }

        return false;
    }

    private JoinKey RequireKey()
    {
        _container.Secrets.Require(MountedSecrets.JoinKeyFile, "A list of several peers");
        return JoinKey.In(_container.Secrets)!;
    }

    private void BeginAttempt() => _answer = _answer with
    {
        State = Retirement.HasRetired(line.Directory) ? VolumeState.Retired : VolumeState.Empty,
        Attempt = Convert.ToHexStringLower(Ambient.RandomBytes(AttemptBytes)),
    };

    // Returns what sets the machine up; null to wait.
    private Action? TryDecide()
    {
        string[] peers;
        PeerAnswer[] answers;
        try
        {
            peers = _container.Peers;
            if (!peers.Contains(_container.Name)) return Wait($"The list of peers does not have {_container.Name}.");
            answers = peers.Length == 1 ? [] : Protocol.Ask([.. peers.Except([_container.Name])]);
        }
        catch (Exception e) when (MachineException.IsExpected(e))
        {
            // The mounted files were valid at the start, and may be mended in the same way as they were changed.
            return Wait(e.Message);
        }

        PeerAnswer[]? previous = _previousAnswers;
        _previousAnswers = answers;
        if (Array.FindAll(answers, static answer => answer.State == VolumeState.Member) is [_, ..] members)
            return TryEnroll(members, peers);
        if (peers[0] != _container.Name)
            return Wait($"Waiting for {peers[0]} to form the cluster. {SentenceOfFirst(answers[0])}".TrimEnd());
        if (_answer.State == VolumeState.Retired) return Wait(_answer.Sentence);
        if (answers.Where(static answer => answer.State != VolumeState.Empty).ToArray() is [_, ..] open)
            return Wait($"No cluster is formed until all peers are empty. {string.Join(' ', open.Select(static it => it.Sentence))}");
        // The peers answer at different moments. Two rounds without a change prove a moment at which all were empty.
        if (answers.Length > 0 && previous?.Select(AttemptOf).SequenceEqual(answers.Select(AttemptOf)) != true) return null;
        return _setup.WhyNotNow() is { } reason ? Wait(reason) : () => Form(peers);
    }

    private static (string, VolumeState, string) AttemptOf(PeerAnswer answer) => (answer.Name, answer.State, answer.Attempt);

    private static string SentenceOfFirst(PeerAnswer first) => first.State == VolumeState.Empty ? first.Remark : first.Sentence;

    private Action? TryEnroll(PeerAnswer[] members, string[] peers)
    {
        _answer = _answer with { State = VolumeState.Enrolling };
        List<string> refusals = [];
        foreach (PeerAnswer member in members)
        {
            try
            {
                if (Protocol.Call(member, PeerProtocol.Enroll, _container.Name, address) is [var token]) return () => Join(token, peers);
                refusals.Add($"{member.Name} has sent an unknown reply.");
            }
            catch (Exception e) when (MachineException.IsExpected(e))
            {
                refusals.Add($"{member.Name} does not admit it yet: {e.Message}");
            }
        }

        BeginAttempt();
        return Wait(refusals[0]);
    }

    private void Form(string[] peers)
    {
        MarkFor(peers, isFounder: true);
        NewMachine.Attempt(_setup.Form);
        log("This container forms a new cluster.");
    }

    // The cause may pass, as when the member restarts.
    private void Join(string token, string[] peers)
    {
        try
        {
            MarkFor(peers, isFounder: false);
            _setup.Join(token);
            log("This container joins the cluster.");
        }
        catch (Exception e) when (MachineException.IsExpected(e))
        {
            Wait($"It cannot join: {e.Message}");
        }
    }

    private void MarkFor(string[] peers, bool isFounder)
    {
        ContainerFolder.SetMark(_folder.AwaitsPeersMark, peers.Length >= ClusterGoal.FewestMachines);
        ContainerFolder.SetMark(_folder.UnappliedMark, isFounder && _container.ClusterArguments.Length > 0);
        Files.Delete(_folder.WaitFile);
    }

    private Action? Wait(string reason)
    {
        if (reason == _answer.Remark && Files.Exists(_folder.WaitFile)) return null;
        if (reason != _answer.Remark) log(reason);
        _answer = _answer with { Remark = reason };
        MachineDirectory.Write(_folder.WaitFile, reason);
        return null;
    }
}
