using System;

namespace Hexad.Bucket;

/// <summary>The bucket has not delivered an object in several attempts. It is no I/O error, which readers take for damage.</summary>
public sealed class DownloadException(Exception cause)
    : Exception($"{cause.Message} That is no sign of damage in the backup. Run the command again when the bucket answers.", cause);
