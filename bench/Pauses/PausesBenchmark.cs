using System;
using System.Diagnostics;
using System.IO;
using System.Linq;
using System.Threading;
using Hexad.Client;
using Hexad.Host.Process;
using Hexad.Processes;

namespace Hexad.Bench.Pauses;

/// <summary>How long garbage collections stop a server that runs scripts, by the counters of the runtime.</summary>
internal static class PausesBenchmark
{
    public static readonly Subcommand Command = new("pauses", "how long garbage collections stop a server that runs scripts", """
        [--seconds 30]
        The server runs in this process. A library keeps a megabyte of tables and strings, and each call replaces some of them, so that
        collections of all generations have work to do. Only the native build has the collector's settings of the real program.
        """, Run);

    private const string Library = """
        #!lua name=pauses
        local kept = {}
        redis.register_function('churn', function(keys, args)
          local from = tonumber(args[1])
          for i = from, from + 9 do
            kept[i % 1900 + 1] = {name = 'entry:' .. i, parts = {i, i + 1, tostring(i * 7)}}
          end
          local text = {}
          for i = 1, 20 do text[i] = kept[i] and kept[i].name or 'none' end
          redis.call('SET', keys[1], table.concat(text, ','))
          return #redis.call('GET', keys[1])
        end)
        """;

    private static bool Run(GivenOptions given)
    {
        int seconds = given.Number("seconds", 30), port = FreePorts.Take();
        string folder = Directory.CreateTempSubdirectory("hexad-pauses-").FullName;
        string[] options = ["--port", port.ToString(), "--bind", "127.0.0.1", "--save", "", "--dir", folder, "--logfile", "log"];
        var server = new Thread(() => ServerProgram.Run("hexad", options)) { IsBackground = true };
        server.Start();
        Connection connection = Connect(port);
        Reply loaded = connection.Call("FUNCTION", "LOAD", Library.ReplaceLineEndings("\n"));
        if (loaded.IsError) throw new InvalidOperationException(loaded.Text);

        var pauses = new double[3][];
        for (int i = 0; i < pauses.Length; i++) pauses[i] = [];
        long last = GC.GetGCMemoryInfo(GCKind.Any).Index, missed = 0, calls = 0;
        long began = Stopwatch.GetTimestamp();
        while (Stopwatch.GetElapsedTime(began).TotalSeconds < seconds)
        {
            for (int i = 0; i < 16; i++)
                connection.Write("FCALL", "churn", "1", "key:" + (calls + i) % 1000, ((calls + i) * 10).ToString());
            for (int i = 0; i < 16; i++)
                if (connection.Read() is { IsError: true } error) throw new InvalidOperationException(error.Text);
            calls += 16;
            GCMemoryInfo info = GC.GetGCMemoryInfo(GCKind.Any);
            if (info.Index == last) continue;
            missed += info.Index - last - 1;
            last = info.Index;
            pauses[info.Generation] = [.. pauses[info.Generation], info.PauseDurations[0].TotalMilliseconds];
        }

        string memory = connection.Call("INFO", "memory").Text;
        string live = memory.Split('\n').First(static l => l.StartsWith("used_memory_vm_functions:", StringComparison.Ordinal));
        Console.WriteLine(live.Trim());
        Console.WriteLine($"{calls} calls in {seconds:F0} s; {GC.GetTotalMemory(false) / 1e6:F1} MB in use; {missed} collections not seen");
        for (int i = 0; i < pauses.Length; i++)
        {
            if (pauses[i].Length == 0) continue;
            double[] sorted = [.. pauses[i].Order()];
            double At(double share) => sorted[(int)((sorted.Length - 1) * share)];
            string times = $"median {At(0.5):F2} ms, 99 % {At(0.99):F2} ms, longest {At(1):F2} ms";
            Console.WriteLine($"generation {i}: {sorted.Length} pauses, {times}");
        }

        connection.Write("SHUTDOWN", "NOSAVE");
        connection.Flush();
        server.Join();
        Directory.Delete(folder, recursive: true);
        return true;
    }

    private static Connection Connect(int port)
    {
        while (true)
        {
            try
            {
                return Connection.Open(new Endpoint("127.0.0.1", port));
            }
            catch (ConnectionException)
            {
                Thread.Sleep(20);
            }
        }
    }
}
