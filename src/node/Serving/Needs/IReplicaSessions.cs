using Hexad.Commands;

namespace Hexad.Serving;

/// <summary>The sessions of replicas, which get the replication stream instead of replies.</summary>
public interface IReplicaSessions
{
    /// <summary>The number of replicas.</summary>
    int Count { get; }

    /// <summary>Memory of their sessions.</summary>
    long SessionBytes { get; }

    /// <summary>Length of the commands in the stream so far.</summary>
    long CommandBytes { get; }

    /// <summary>All output of a session has been sent.</summary>
    void Drained(Session session);

    /// <summary>A call of a replica was refused.</summary>
    void LogError(CommandRow? row, string error);

    /// <summary>A call of a replica has a reply, which would corrupt its stream.</summary>
    void DropForReply(Session session, CommandRow? row);
}
