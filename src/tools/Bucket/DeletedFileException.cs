using System;

namespace Hexad.Bucket;

/// <summary>A file has left the index of a backup since a reader has opened that. It is no damage: the writer deletes old files.</summary>
public sealed class DeletedFileException(string file) : Exception($"{file} has been deleted from the backup since this command began.");
