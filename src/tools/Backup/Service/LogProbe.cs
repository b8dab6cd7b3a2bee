using System;
using Hexad.Client;
using Hexad.Control;

namespace Hexad.Backup;

/// <summary>Tries the stream of changes as a backup reads it, without becoming one of its readers.</summary>
public static class LogProbe
{
    /// <summary>Why a backup could not read all shards through a node; null if it could.</summary>
    public static string? FaultOf(Endpoint node, Credentials login)
    {
        using var source = new ChangeSource(node, login, CommandText.Verbs) { BackupName = ContinuousBackup.NamePrefix + "probe" };
        try
        {
            source.AskForNow(source.AskForEra());
            return null;
        }
        catch (Exception e) when (e is ConnectionException or StreamRefusal)
        {
            return $"The changes cannot be read at {node}: {e.Message}";
        }
        finally
        {
            source.Drop();
        }
    }
}
