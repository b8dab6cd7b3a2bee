using System;
using System.Collections.Generic;
using System.Linq;
using System.Threading;
using Hexad.Core;
using Hexad.Processes;

namespace Hexad.Chaos.Replies;

/// <summary>A client that is the only one to use its keys, and therefore knows each reply in advance.</summary>
internal sealed class PredictingClient(Identity identity, Scene scene, ulong seed) : IDisposable
{
    private const int RetryMs = 50;
    private readonly SeededRandom _random = new(seed);
    private readonly Dictionary<KeySet, Contents[]> _abandoned = [];

    // The steps that the server may have received, and whose replies have not been read.
    private readonly Queue<Step> _unanswered = [];
    private KeySet _keys = new(identity, 0);
    private Contents _contents = Contents.Empty;
    private Link? _link;
    private Func<bool> _wasDisturbed = static () => false;
    private bool _isResp3, _needsLogin, _wasRefused;

    /// <summary>What each set of keys that it has used may hold.</summary>
    public IEnumerable<KeyValuePair<KeySet, Contents[]>> Model => _abandoned.Append(new(_keys, [_contents]));

    /// <exception cref="ViolationException">The servers have done something wrong.</exception>
    public void Run()
    {
        while (!scene.IsOver)
        {
            try
            {
                if (_link is null) Connect();
                Act(new StepDraw(_keys, _isResp3, _random, scene));
                if (_wasRefused) Thread.Sleep(RetryMs);
                if (_wasRefused || _random.Below(12) == 0) Disconnect();
            }
            catch (BrokenLinkException) when (_wasDisturbed())
            {
                scene.Tally.Add(Kind.ConnectionsBrokenInFaults);
                Thread.Sleep(RetryMs);
                Abandon(mustComplete: false);
            }
        }

        Disconnect();
    }

    public void Dispose() => Disconnect();

    private void Connect()
    {
        _wasDisturbed = scene.Deployment.Faults.Watch();
        _link = Open();
        (_isResp3, _needsLogin, _wasRefused) = (_random.Below(2) == 0, true, false);
    }

    private Link Open()
    {
        bool beginsDuringScript = scene.HasLongScript;
        Link link = scene.Deployment.Open(scene.Deployment.Route(_keys.Slot, identity), identity, _wasDisturbed, _random.Next());
        if (beginsDuringScript || scene.HasLongScript) scene.Tally.Add(Kind.HandshakesDuringLongScripts);
        return link;
    }

    private void Disconnect()
    {
        _link?.Dispose();
        _link = null;
    }

    private void Act(StepDraw draw)
    {
        switch (_random.Below(200))
        {
            case < 3: Reset(draw); break;
            case < 6: HalfClose(draw); break;
            case < 10: ReadLate(draw); break;
            case < 18: Wake(draw); break;
            case < 24: Publish(draw); break;
            case < 32: Exchange(draw, [.. draw.Mix().Take(2), draw.PopThatTimesOut(), .. draw.Mix().Take(4)]); break;
            case < 34: ConnectDuringScript(draw); break;
            default: Exchange(draw, draw.Mix()); break;
        }
    }

    private List<Step> Exchange(StepDraw draw, Step[] steps)
    {
        Send(draw, steps);
        return Receive();
    }

    // It ends at any byte of a request or between two replies, and sometimes while a pop blocks or a large value is on its way.
    private void Reset(StepDraw draw)
    {
        Step[] steps = _random.Below(10) switch
        {
            0 => draw.LargeReplies(),
            1 => [draw.PopThatTimesOut(), .. draw.Mix()],
            _ => draw.Mix(),
        };
        Send(draw, steps[..^1]);
        string last = steps[^1].Request;
        if (_random.Below(2) == 0) _link!.Send(last[.._random.Below(last.Length)]);
        else Send(draw, [steps[^1]]);
        Receive(_random.Below(_unanswered.Count + 1));
        Thread.Sleep(_random.Below(3));
        _link!.Reset();
        scene.Tally.Add(Kind.Resets);
        Abandon(mustComplete: false);
    }

    // As Redis: the server executes all that it has received, but may close without the replies.
    private void HalfClose(StepDraw draw)
    {
        Send(draw, draw.Mix());
        _link!.HalfClose(withAlert: _random.Below(2) == 0);
        try
        {
            Receive();
            throw new ViolationException($"{_link.Server} sent a reply without a request: {Frames.Print(_link.Read())}");
        }
        catch (BrokenLinkException)
        {
            scene.Tally.Add(Kind.HalfCloses);
            Abandon(mustComplete: true);
        }
    }

    private void ReadLate(StepDraw draw)
    {
        Send(draw, _random.Below(6) == 0 ? [.. draw.LargeReplies(), .. draw.Mix().Take(4)] : draw.Mix());
        Thread.Sleep(_random.Below(400));
        Receive();
        scene.Tally.Add(Kind.LateReads);
    }

    // Other clients also connect during scripts, but only by chance.
    private void ConnectDuringScript(StepDraw draw)
    {
        Exchange(draw, []);
        Send(draw, [draw.Spin(), .. draw.Mix().Take(7)]);
        using Link second = Open();
        Step[] steps = [draw.Login(), draw.Echo()];
        second.Send(string.Concat(steps.Select(static step => step.Request)));
        Receive();
        foreach (Step step in steps) Require(step, second);
    }

    // A pipeline begins with a pop, and a second connection pushes the element.
    private void Wake(StepDraw draw)
    {
        if (_contents.Mail is not null)
        {
            Exchange(draw, [draw.PopMail()]);
            return;
        }

        // The push takes effect before the pop, so it comes first among the steps without replies.
        Exchange(draw, []);
        using Link second = Open();
        Step login = draw.Login(), push = draw.PushMail();
        _unanswered.Enqueue(push);
        Send(draw, [draw.PopMail(), .. draw.Mix().Take(6)]);
        Thread.Sleep(_random.Below(10));
        second.Send(login.Request + push.Request);
        Require(login, second);
        _contents = Require(push, second);
        _unanswered.Dequeue();
        Receive();
    }

    private void Publish(StepDraw draw)
    {
        using Link subscriber = Open();
        string channel = $"{identity}:news:{_random.Next():x}";
        Step[] first = [draw.Login(), draw.Subscribe(channel)];
        subscriber.Send(string.Concat(first.Select(static step => step.Request)));
        foreach (Step step in first) Require(step, subscriber);
        Step Message() => draw.Publish(channel, () => scene.Deployment.HasStaleSubscriberCounts || _wasDisturbed());
        var due = new Queue<string>(Exchange(draw, [Message(), .. draw.Mix().Take(5), Message(), Message()])
            .Where(static step => step.Kind == Kind.MessagesPublished)
            .Select(step => Frames.Push(_isResp3, Frames.Bulk("message"), Frames.Bulk(channel), Frames.Bulk(step.Commands[0][2]))));
        while (due.Count > 0 && subscriber.AwaitInput(givesUp: _wasDisturbed))
        {
            string message = subscriber.Read();
            for (; due.Count > 1 && due.Peek() != message && _wasDisturbed(); due.Dequeue()) scene.Tally.Add(Kind.MessagesLostInFaults);
            if (due.Dequeue() != message) throw new ViolationException($"wrong message on {channel}: {Frames.Print(message)}");
            scene.Tally.Add(Kind.MessagesReceived);
        }

        scene.Tally.Add(Kind.MessagesLostInFaults, due.Count);
    }

    // On a new connection, the login and the steps follow the handshake at once.
    private void Send(StepDraw draw, Step[] steps)
    {
        if (_needsLogin) steps = [draw.Login(), .. steps];
        _needsLogin = false;
        if (steps.Length == 0) return;
        foreach (Step step in steps) _unanswered.Enqueue(step);
        string bytes = string.Concat(steps.Select(static step => step.Request));
        scene.Tally.Add(_isResp3 ? Kind.PipelinesInResp3 : Kind.PipelinesInResp2);
        int cuts = _random.Below(3) == 0 ? 1 + _random.Below(4) : 0, sent = 0;
        if (cuts > 0) scene.Tally.Add(Kind.SplitPipelines);
        foreach (int cut in Enumerable.Range(0, cuts).Select(_ => 1 + _random.Below(bytes.Length - 1)).Distinct().Order())
        {
            _link!.Send(bytes[sent..cut]);
            sent = cut;
            Thread.Sleep(_random.Below(3));
        }

        _link!.Send(bytes[sent..]);
    }

    /// <summary>Checks the replies to the next steps, and returns those that have been executed.</summary>
    private List<Step> Receive(int count = int.MaxValue)
    {
        List<Step> executed = [];
        for (int i = 0; i < count && _unanswered.TryPeek(out Step? step); i++)
        {
            Contents? after = step.Kind == Kind.LongScripts ? CheckLongScript(step) : step.Check(_link!, _contents, scene.Tally);
            _unanswered.Dequeue();
            _wasRefused |= after is null;
            if (after is null && step.Kind == Kind.Logins) throw new BrokenLinkException($"{_link!.Server} has refused the login");
            if (after is null) continue;
            if (executed is [.., { Kind: Kind.LongScripts }]) scene.Tally.Add(Kind.CommandsBehindLongScripts);
            _contents = after;
            executed.Add(step);
        }

        return executed;
    }

    private Contents? CheckLongScript(Step script)
    {
        scene.AddLongScripts(1);
        try
        {
            return script.Check(_link!, _contents, scene.Tally);
        }
        finally
        {
            scene.AddLongScripts(-1);
        }
    }

    // For a step without which the connection is of no use.
    private Contents Require(Step step, Link link) =>
        step.Check(link, _contents, scene.Tally) ?? throw new BrokenLinkException($"{link.Server} has refused {step}");

    /// <summary>Gives up the connection, and resolves the steps without replies as <see cref="Doubt"/> describes.</summary>
    /// <param name="mustComplete">Whether all of them have to run, unless there is a fault.</param>
    private void Abandon(bool mustComplete)
    {
        Disconnect();
        if (_unanswered.Count == 0) return;
        Func<bool> wasDisturbed = _wasDisturbed;
        Step[] steps = [.. _unanswered];
        _unanswered.Clear();
        Doubt Current() => new(_keys, _contents, steps, MayHaveGaps: wasDisturbed());
        int passed = 0;
        Patience.Until(() => TryResolve(Current, mustComplete, ref passed),
            $"the keys {_keys.Tag} can be read{(mustComplete ? ", with all that was sent before a half-close" : "")}",
            explanation: () => string.Join<Step>('\n', steps));
        Step deletion = Step.Reading(["DEL", .. _keys.All], static _ => "a number") with { AlsoAccepts = static reply => reply[0] == ':' };
        Patience.Until(() => TryCall(deletion), $"the keys {_keys.Tag} are deleted");
        _abandoned[_keys] = Current().OutcomesAfterDeletion(passed);
        (_keys, _contents) = (new KeySet(identity, _keys.Generation + 1), Contents.Empty);
        scene.Tally.Add(Kind.UnknownOutcomesResolved);
        Disconnect();
    }

    private bool TryResolve(Func<Doubt> current, bool mustComplete, ref int passed)
    {
        string found = "";
        Step read = Step.Transaction([.. _keys.All.Select(static key => Step.Reading(KeySet.ReadOf(key), static _ => ""))]);
        if (!TryCall(read with { AlsoAccepts = reply => (found = reply)[0] == '*' })) return false;
        Doubt doubt = current();
        int[] matches = [.. doubt.Outcomes().Where(outcome => Frames.Array(KeySet.RepliesFor(outcome.Contents)) == found)
            .Select(static outcome => outcome.Passed)];
        if (matches.Length == 0)
        {
            throw new ViolationException($"the keys {_keys.Tag} hold {Frames.Print(found)}, which is no possible result of these steps " +
                $"without replies:\n    {string.Join<Step>("\n    ", doubt.Steps)}");
        }

        passed = matches[0];
        return !mustComplete || doubt.MayHaveGaps || matches[^1] == doubt.Steps.Length;
    }

    // Runs a step in RESP2 that may be repeated; false if a fault has prevented that.
    private bool TryCall(Step step)
    {
        try
        {
            if (_link is null) Connect();
            Send(new StepDraw(_keys, _isResp3 = false, _random, scene), [step]);
            if (Receive().Contains(step)) return true;
        }
        catch (BrokenLinkException) when (_wasDisturbed())
        {
            scene.Tally.Add(Kind.ConnectionsBrokenInFaults);
            _unanswered.Clear();
        }

        Disconnect();
        Thread.Sleep(RetryMs);
        return false;
    }
}
