using System;
using System.IO;
using System.Linq;
using System.Threading;

namespace Hexad.Life;

internal sealed class RealMachine(RealWorld world, string host, string disk, string ports) : Machine(host)
{
    private RealProcess? _process;
    private int _aheadSeconds;

    public override bool IsRunning => _process is { ExitCode: null };

    public override string Log => string.Join('\n', _process!.Output.Split('\n').TakeLast(10));

    public override string Folder => $"{disk}/node";

    protected override string Ports => ports;

    private string ClockFile => $"{disk}.clock";

    public override void SetDiskFull(bool isFull) => RealWorld.SetFull(disk, isFull);

    public override void StepClock(int seconds)
    {
        string draft = $"{ClockFile}.{Guid.NewGuid():N}";
        File.WriteAllText(draft, $"{Interlocked.Add(ref _aheadSeconds, seconds):+0;-0}\n");
        File.Move(draft, ClockFile, overwrite: true);
    }

    public override string[] List(string folder) => new DirectoryInfo($"{Folder}/{folder}") is { Exists: true } found
        ? [.. found.GetFiles().Select(static file => file.Name).Order(StringComparer.Ordinal)] : [];

    public override byte[]? Read(string path) => File.Exists($"{Folder}/{path}") ? File.ReadAllBytes($"{Folder}/{path}") : null;

    public override void Write(string path, byte[] content)
    {
        // In place, since the disk may be full.
        using var file = new FileStream($"{Folder}/{path}", FileMode.OpenOrCreate, FileAccess.Write, FileShare.ReadWrite);
        file.Write(content);
    }

    public override void Delete(string path) => File.Delete($"{Folder}/{path}");

    protected override void Erase()
    {
        if (Directory.Exists(Folder)) Directory.Delete(Folder, recursive: true);
        Directory.CreateDirectory(Folder);
        SetDiskFull(false);
        StepClock(0);
    }

    protected override void Launch() => _process = world.Start(
    [
        "LD_PRELOAD=/usr/$LIB/faketime/libfaketimeMT.so.1", $"FAKETIME_TIMESTAMP_FILE={ClockFile}", "FAKETIME_CACHE_DURATION=1",
        "FAKETIME_DONT_FAKE_MONOTONIC=1", "FAKETIME_FORCE_MONOTONIC_FIX=0", "NO_FAKE_STAT=1",
    ], ["server", $"{Folder}/hexad.conf"]);

    protected override void Deliver(NodeSignal signal)
    {
        if (signal is NodeSignal.Kill or NodeSignal.PowerFailure) _process!.Kill();
        else _process!.Signal(signal switch { NodeSignal.Pause => "STOP", NodeSignal.Resume => "CONT", _ => "TERM" });
    }
}
