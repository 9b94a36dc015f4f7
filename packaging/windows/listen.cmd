@echo off
"%~dp0lanradio.exe" listen %*
if errorlevel 1 pause
