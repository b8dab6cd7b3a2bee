using System;
using System.Collections.Generic;
using System.Globalization;
using System.Linq;
using System.Text;
using Hexad.Calls;
using Hexad.Cluster;
using Hexad.Serving;
using Hexad.Serving.Seam;

namespace Hexad.OneServer;

/// <summary>CLIENT on the port. Each node runs the command for its own clients, with their ids in the cluster.</summary>
internal sealed class AllClients
{
    private const long MaxListBytes = 1L << 29;
    private const int AddressFormWords = 3;

    private readonly ServingModule _serving;
    private readonly NodeSurvey _survey;

    // Clients that have killed themselves, until they have their replies.
    private readonly List<Session> _killers = [];

    public AllClients(ServingModule serving, NodeSurvey survey)
    {
        (_serving, _survey) = (serving, survey);
        serving.Sessions.ClusterIdBase = IdBaseOf(serving.State.RunId.ToString());
    }

    /// <summary>
    /// Where the numbers of a process or a node begin, given its random hexadecimal id. They stay below 2^53, which clients with
    /// floating-point numbers need.
    /// </summary>
    public static long IdBaseOf(string id) =>
        (1L << 48) + long.Parse(id.AsSpan(0, 13), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture);

    public void List(BroadcastCommand command) => _survey.AskAll(command, responses =>
    {
        if (responses.Sum(static response => (long)response.Body.Length) > MaxListBytes)
            command.Fail("ERR the description of these clients would be larger than 512 MB");
        else command.DoneWithText(string.Concat(responses.Select(LinesOf)));
    });

    public void Kill(BroadcastCommand command)
    {
        if (command.Words.Length == AddressFormWords) AskEach(command, static reply => reply[0] == '+', () => Killed(command));
        else _survey.Ask(command, Count);

        void Count(RpcResponse[] responses)
        {
            if (Array.Exists(responses, HasFailed)) AllNodes.Conclude(command, responses);
            else command.Done(NodeSurvey.Integer(responses.Sum(NodeSurvey.NumberOf)));
            Killed(command);
        }
    }

    public void Unblock(BroadcastCommand command) => AskEach(command, static reply => new RespReader(reply).Number() == 1);

    public void Pause(BroadcastCommand command) => _survey.Change(command);

    /// <summary>Within a transaction, the reply comes with that of EXEC.</summary>
    public void CloseKilled()
    {
        for (int i = _killers.Count - 1; i >= 0; i--)
        {
            if (_killers[i] is { IsClosing: false, Transaction: not null }) continue;
            _serving.Sessions.Close(_killers[i], CloseMode.AfterFlush);
            _killers.RemoveAt(i);
        }
    }

    private static bool HasFailed(RpcResponse response) => response.Error is not null || BroadcastCommand.IsError(response.Body);

    private static string LinesOf(RpcResponse response) => Encoding.Latin1.GetString(new RespReader(response.Body).Text());

    // For a command about one client: the node that has it decides. If none is known to have it, all must have answered.
    private void AskEach(BroadcastCommand command, Predicate<byte[]> hasFound, Action? then = null) => _survey.AskOwn(command, own =>
    {
        if (own.Error is not null || hasFound(own.Body)) End(own);
        else _survey.AskOthers(NodeSurvey.RequestOf(command), others => End(
            Array.Find(others, other => other.Error is null && hasFound(other.Body))
            ?? Array.Find(others, static other => other.Error is not null) ?? own));

        void End(RpcResponse response)
        {
            command.Relay(response);
            then?.Invoke();
        }
    });

    private void Killed(BroadcastCommand command)
    {
        if ((command.Client!.Flags & SessionFlags.KilledItself) == 0) return;
        _killers.Add(command.Client);
        CloseKilled();
    }
}
