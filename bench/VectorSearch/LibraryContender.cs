using System;
using System.Diagnostics;
using System.Globalization;
using System.Linq;
using Hexad.Processes;

namespace Hexad.Bench.VectorSearch;

/// <summary>hnswlib in a process of Python: see library.py.</summary>
internal sealed class LibraryContender : IContender
{
    private readonly Process _python;

    public LibraryContender(string python, Images images)
    {
        string[] arguments = [SourceTree.PathTo("bench/VectorSearch/library.py"), $"{images.Vectors.Length}", $"{images.Queries.Length}"];
        _python = Process.Start(new ProcessStartInfo(python, arguments) { RedirectStandardInput = true, RedirectStandardOutput = true })!;
        foreach (float[] vector in images.Vectors.Concat(images.Queries)) _python.StandardInput.BaseStream.Write(Images.BlobOf(vector));
    }

    public string Name => "hnswlib";

    public (double Seconds, int[][] Found) Search(int stride, int width)
    {
        _python.StandardInput.WriteLine($"{stride} {width}");
        string line = _python.StandardOutput.ReadLine() ?? throw new InvalidOperationException("library.py has ended");
        double[] numbers = Array.ConvertAll(line.Split(' '), static text => double.Parse(text, CultureInfo.InvariantCulture));
        return (numbers[0], [.. numbers.Skip(1).Select(static image => (int)image).Chunk(Images.Wanted)]);
    }

    public void Dispose()
    {
        _python.Kill();
        _python.Dispose();
    }
}
