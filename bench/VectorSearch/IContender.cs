using System;

namespace Hexad.Bench.VectorSearch;

/// <summary>Something that has indexed the images with M = 16 and 200 candidates.</summary>
internal interface IContender : IDisposable
{
    string Name { get; }

    /// <summary>Runs all queries. Returns the CPU time, and the images that each has found.</summary>
    (double Seconds, int[][] Found) Search(int stride, int width);
}
