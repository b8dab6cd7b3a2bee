using System;
using Hexad.Client;
using Hexad.ClusterTool;

namespace Hexad.Backup;

/// <summary>Measures what it costs a node to copy a value to another: that one dumps it, and this one loads and frees it.</summary>
public static class CopyTiming
{
    private const int Repetitions = 3;

    /// <summary>The fastest of some copies in a temporary server, in milliseconds; null if that fails.</summary>
    public static double? MsOf(byte[] payload)
    {
        try
        {
            using var scratch = new ScratchServer(databases: 1, ClusterLog.Quiet());
            var key = new SourceKey(0, SourceCommand.Word("sample"));
            SourceCommand load = new DumpedValue(Reply.Scalar(ReplyKind.Bulk, payload), Reply.Number(0)).WriteTo(key);
            double fastestMs = double.MaxValue;
            for (int i = 0; i < Repetitions; i++)
            {
                long began = Ambient.Timestamp;
                scratch.Run([load, key.Command("DUMP"), key.Command("DEL")]);
                fastestMs = Math.Min(fastestMs, Ambient.Elapsed(began).TotalMilliseconds);
            }

            return fastestMs;
        }
        catch (ImportException)
        {
            // The caller says that the time is unknown.
            return null;
        }
    }
}
