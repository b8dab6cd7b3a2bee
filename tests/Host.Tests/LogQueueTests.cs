using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Threading;
using Hexad.Host.Log;
using Hexad.Serving.Seam;
using Xunit;

namespace Hexad.Host.Tests;

public sealed class LogQueueTests
{
    [Fact]
    public void A_stalled_write_stops_no_caller_and_what_does_not_fit_is_counted_in_its_place()
    {
        CancellationToken token = TestContext.Current.CancellationToken;
        List<string> written = [];
        using ManualResetEventSlim stalled = new(), mended = new();
        using var queue = new LogQueue(count => written.Add($"{count} missing"));
        queue.Add(Stall, bytes: 1);
        stalled.Wait(token);
        foreach (char line in "abcde") queue.Add(() => written.Add($"{line}"), LogQueue.MaxWaitingBytes / 2);
        Assert.Empty(written);
        mended.Set();
        queue.Flush(() => written.Add("last"));
        Assert.Equal(["a", "b", "3 missing", "last"], written);

        void Stall()
        {
            stalled.Set();
            mended.Wait(CancellationToken.None);
        }
    }

    [Fact]
    public void Queued_lines_keep_their_order_among_others_and_are_written_before_a_report_and_at_the_end()
    {
        string path = Path.GetTempFileName();
        int number = 0;
        using (var log = new ServerLog { File = path, IsQueued = () => number % 70 != 0 })
        {
            for (; number < 200; number++) log.Write(LogLevel.Notice, LogRole.Primary, $"{number}");
            log.WriteText($"{number++}\n");
            Assert.Equal(number, File.ReadAllLines(path).Length);
            log.Write(LogLevel.Notice, LogRole.Primary, $"{number++}");
        }

        Assert.Equal(Enumerable.Range(0, number).Select(static n => $"{n}"), File.ReadLines(path).Select(static it => it.Split(' ')[^1]));
        File.Delete(path);
    }
}
